#include "server/ports/admin/facts/load_history.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::admin;
using namespace std::chrono_literals;

TEST_CASE("load history: points are rates and means of their interval", "[admin][history]") {
    load_history history;
    core::counters counted;
    core::status status;
    status.session_count = 7;
    counted.read_latency.add(1ms);
    CHECK(history.is_due(0s));
    history.add(counted, status, {0s, 1000});
    CHECK(history.points().empty());
    CHECK_FALSE(history.is_due(4s));
    CHECK(history.is_due(5s));
    for (int number = 0; number < 10; ++number) {
        counted.read_latency.add(3ms);
    }
    history.add(counted, status, {5s, 6000});
    REQUIRE(history.points().size() == 1);
    const load_history::point& point = history.points().front();
    CHECK(point.wall_ms == 6000);
    CHECK(point.reads_per_s == Approx(2));
    CHECK(point.read_ms == Approx(3));
    CHECK(point.writes_per_s == 0);
    CHECK(point.write_ms == 0);
    CHECK(point.session_count == 7);
}

TEST_CASE("load history: a reset of the counters makes no negative rate", "[admin][history]") {
    load_history history;
    core::counters counted;
    for (int number = 0; number < 100; ++number) {
        counted.update_latency.add(1ms);
    }
    history.add(counted, {}, {0s, 0});
    counted = {};
    counted.update_latency.add(1ms);
    history.add(counted, {}, {5s, 5000});
    CHECK(history.points().front().writes_per_s == Approx(0.2));
}

TEST_CASE("load history: it keeps an hour", "[admin][history]") {
    load_history history;
    for (int number = 0; number <= 721; ++number) {
        history.add({}, {}, {number * 5s, number * 5000});
    }
    REQUIRE(history.points().size() == 720);
    CHECK(history.points().front().wall_ms == 10'000);
    CHECK(history.points().back().wall_ms == 3'605'000);
}
