#include "server/core/replica/pause_meter.hpp"

#include <catch2/catch.hpp>

using namespace conclave::replica;
using namespace std::chrono_literals;

TEST_CASE("pause_meter: repeated pauses count for ten seconds", "[replica][health]") {
    pause_meter meter;
    meter.on_batch(1000ms, 1500ms);
    meter.on_batch(1550ms, 2000ms);
    meter.on_batch(5000ms, 5500ms);
    CHECK(meter.paused_time() == 0s);
    meter.on_batch(6500ms, 15'000ms);
    CHECK(meter.paused_time() == 4s);
    meter.on_batch(15'001ms, time_point::max());
    CHECK(meter.paused_time() == 0s);
}
