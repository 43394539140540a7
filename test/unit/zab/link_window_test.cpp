#include "server/core/zab/link_window.hpp"

#include <catch2/catch.hpp>

namespace conclave::zab {

namespace {

using namespace std::chrono_literals;

/// Fills the window, and lets a link of that rate answer.
struct filled_link {
    /// @return the delay of the answer
    std::chrono::nanoseconds fill(std::int64_t bytes_per_second) {
        std::int64_t size = 0;
        for (; window.has_room(); size += 1000) {
            window.note_sent(1000, now);
        }
        REQUIRE(window.wants_round());
        const std::chrono::nanoseconds delay =
            round_trip + size * 1'000'000'000ns / bytes_per_second;
        exchange_round(delay);
        return delay;
    }

    void exchange_round(std::chrono::nanoseconds delay) {
        window.note_round(round{++round_count}, now);
        window.on_answer(round{round_count}, now += delay);
    }

    link_window window{16'000, 250ms};
    std::chrono::nanoseconds round_trip = 40ms;
    std::chrono::nanoseconds now{};
    std::uint64_t round_count = 0;
};

} // namespace

TEST_CASE("link window: a link is kept busy and delays heartbeats little", "[zab]") {
    const std::int64_t rate = GENERATE(125'000, 1'000'000, 100'000'000);
    filled_link link;
    link.exchange_round(40ms);
    for (int count = 0; count < 15; ++count) {
        CHECK(link.fill(rate) < 320ms);
    }
    CHECK(link.fill(rate) > 250ms);
}

TEST_CASE("link window: it shrinks when the link becomes slow", "[zab]") {
    filled_link link;
    link.exchange_round(40ms);
    for (int count = 0; count < 15; ++count) {
        link.fill(10'000'000);
    }
    CHECK(link.fill(125'000) > 1s);
    CHECK(link.fill(125'000) < 400ms);
}

TEST_CASE("link window: it grows again when the way becomes longer", "[zab]") {
    filled_link link;
    link.exchange_round(40ms);
    link.round_trip = 400ms;
    for (int count = 0; count < 30; ++count) {
        link.fill(10'000'000);
    }
    CHECK(link.window.message_size() > 100'000);
}

} // namespace conclave::zab
