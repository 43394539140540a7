#include "server/core/replica/turn_schedule.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica {

namespace {

using namespace std::chrono_literals;

constexpr turn_limits hundred_steps{100, 200, 4, 50};

int batches_until_turn(turn_schedule& schedule, const turn_account& of, turn_account& other) {
    int count = 0;
    for (; schedule.allowance(of) == 0; ++count) {
        schedule.spend(other, 1);
        schedule.end_batch(0);
    }
    return count;
}

} // namespace

TEST_CASE("turns: a connection carries its debt into later rounds", "[turns]") {
    turn_schedule schedule{hundred_steps};
    turn_account greedy;
    turn_account other;
    CHECK(schedule.allowance(greedy) == 100);
    schedule.spend(greedy, 150);
    schedule.charge(greedy, 850);
    CHECK(schedule.has_work());
    CHECK(batches_until_turn(schedule, greedy, other) == 10);
}

TEST_CASE("turns: debt passes quickly while no other connection works", "[turns]") {
    turn_schedule schedule{hundred_steps};
    turn_account greedy;
    schedule.charge(greedy, 100'000);
    int count = 0;
    for (; schedule.has_work(); ++count) {
        schedule.end_batch(0);
    }
    CHECK(count == 9);
    CHECK(schedule.allowance(greedy) == 100);
}

TEST_CASE("turns: a full batch admits only light connections", "[turns]") {
    turn_schedule schedule{hundred_steps};
    turn_account heavy;
    turn_account light;
    schedule.spend(heavy, 4);
    schedule.spend(light, 3);
    schedule.end_batch(0);
    std::array<turn_account, 2> greedy;
    for (turn_account& each : greedy) {
        schedule.spend(each, 100);
    }
    CHECK(schedule.allowance(heavy) == 0);
    CHECK(schedule.allowance(light) == 4);

    schedule.end_batch(0); // the round continues for those that had no turn
    CHECK(schedule.allowance(heavy) == 100);
    CHECK(schedule.allowance(greedy[0]) == 0);
}

TEST_CASE("turns: debt passes by one turn in a round of many full batches", "[turns]") {
    const int full_count = GENERATE(0, 1, 50, 99);
    const std::size_t last_steps = GENERATE(0U, 1U);
    turn_schedule schedule{hundred_steps};
    turn_account debtor;
    schedule.spend(debtor, 140);
    for (int count = 0; count < full_count; ++count) {
        turn_account greedy;
        schedule.spend(greedy, 200);
        schedule.end_batch(0);
    }
    turn_account last;
    schedule.spend(last, last_steps);
    schedule.end_batch(0);
    CHECK(schedule.allowance(debtor) == 60);
}

TEST_CASE("turns: a round of more batches than steps takes no allowance back", "[turns]") {
    turn_schedule schedule{hundred_steps};
    turn_account debtor;
    schedule.spend(debtor, 200);
    for (int count = 0; count < 150; ++count) {
        turn_account greedy;
        schedule.spend(greedy, 200);
        schedule.end_batch(0);
    }
    schedule.end_batch(0);
    CHECK(schedule.allowance(debtor) == 51);
}

TEST_CASE("turns: pauses grow with the pressure and the size of the writes", "[turns]") {
    const auto pause_after = [](double pressure, std::size_t size) {
        turn_schedule schedule{hundred_steps};
        schedule.end_batch(pressure);
        turn_account writer;
        schedule.pace(writer, size - 256, 1h);
        return std::max<time_point>(writer.paused_until - 1h, 0s);
    };
    CHECK(pause_after(0.5, 1'000'000) == 0s);
    CHECK(pause_after(0.75, 1'000'000) == 62'500us);
    CHECK(pause_after(1, 1'000'000) == 250ms);
    CHECK(pause_after(9, 9'000'000) == 250ms);
    CHECK(pause_after(1, 400) == 100us);
}

TEST_CASE("turn schedule: a heavy writer has less in flight beside a light one", "[turns]") {
    constexpr std::size_t sent_size = 300'000;
    turn_schedule schedule{turn_limits{}};
    turn_account heavy;
    turn_account light;
    schedule.note_write(heavy, 100, 0, 1h);
    CHECK_FALSE(schedule.has_enough_in_flight(heavy, sent_size, 1h));
    schedule.note_write(light, 100, 0, 1h);
    schedule.note_write(heavy, 100, 0, 1h + 10ms);
    CHECK(schedule.has_enough_in_flight(heavy, sent_size, 1h + 99ms));
    CHECK_FALSE(schedule.has_enough_in_flight(heavy, sent_size, 1h + 100ms));
}

} // namespace conclave::replica
