#include "server/core/replica/turn_schedule.hpp"

#include <catch2/catch.hpp>

#include <algorithm>

namespace conclave::replica {

namespace {

using namespace std::chrono_literals;

constexpr turn_limits hundred_steps{100, 200, 4, 50};

int batches_until_turn(turn_schedule& schedule, const account& of, account& other) {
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
    account greedy;
    account other;
    CHECK(schedule.allowance(greedy) == 100);
    schedule.spend(greedy, 150);
    schedule.charge(greedy, 850);
    CHECK(schedule.has_work());
    CHECK(batches_until_turn(schedule, greedy, other) == 10);
}

TEST_CASE("turns: debt passes quickly while no other connection works", "[turns]") {
    turn_schedule schedule{hundred_steps};
    account greedy;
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
    account heavy;
    account light;
    schedule.spend(heavy, 4);
    schedule.spend(light, 3);
    schedule.end_batch(0);
    std::array<account, 2> greedy;
    for (account& each : greedy) {
        schedule.spend(each, 100);
    }
    CHECK(schedule.allowance(heavy) == 0);
    CHECK(schedule.allowance(light) == 4);

    schedule.end_batch(0); // the round continues for those that had no turn
    CHECK(schedule.allowance(heavy) == 100);
    CHECK(schedule.allowance(greedy[0]) == 0);
}

TEST_CASE("turns: a full batch admits few connections that only look light", "[turns]") {
    turn_schedule schedule{hundred_steps};
    std::array<account, 10> costly;
    int admitted_count = 0;
    for (account& each : costly) {
        if (schedule.allowance(each) != 0) {
            schedule.spend(each, 100);
            ++admitted_count;
        }
    }
    CHECK(admitted_count == 6);
}

TEST_CASE("turns: many turns that begin with one step cannot overfill a batch", "[turns]") {
    turn_schedule schedule{turn_limits{}};
    std::vector<account> all(500);
    for (account& each : all) {
        schedule.spend(each, 1);
    }
    std::size_t steps = 0;
    for (account& each : all) {
        steps += schedule.allowance(each);
        schedule.spend(each, schedule.allowance(each));
    }
    CHECK(steps < 5 * schedule.limits().batch_steps);
}

TEST_CASE("turns: debt passes by one turn in a round of many full batches", "[turns]") {
    const int full_count = GENERATE(0, 1, 50, 99, 399);
    const std::size_t last_steps = GENERATE(0U, 1U);
    turn_schedule schedule{hundred_steps};
    account debtor;
    schedule.spend(debtor, 140);
    for (int count = 0; count < full_count; ++count) {
        account greedy;
        schedule.spend(greedy, 200);
        schedule.end_batch(0);
    }
    account last;
    schedule.spend(last, last_steps);
    schedule.end_batch(0);
    CHECK(schedule.allowance(debtor) == 60);
}

TEST_CASE("turns: a round of more batches than steps takes no allowance back", "[turns]") {
    turn_schedule schedule{hundred_steps};
    account debtor;
    schedule.spend(debtor, 200);
    for (int count = 0; count < 600; ++count) {
        account greedy;
        schedule.spend(greedy, 200);
        schedule.end_batch(0);
    }
    schedule.end_batch(0);
    CHECK(schedule.allowance(debtor) == 51);
}

TEST_CASE("turns: many busy connections get as many steps as one with long requests", "[turns]") {
    const std::size_t busy_count = GENERATE(2U, 100U, 250U, 500U);
    turn_schedule schedule{hundred_steps};
    std::vector<account> all(1 + busy_count);
    std::vector<std::size_t> steps(all.size());
    while (steps.front() < 20'000) {
        for (std::size_t index = 0; index < all.size(); ++index) {
            const std::size_t cost = index == 0 ? 1000 : 1;
            for (; schedule.allowance(all[index]) != 0; steps[index] += cost) {
                schedule.spend(all[index], cost);
            }
        }
        schedule.end_batch(0);
    }
    CHECK(std::ranges::min(steps) >= 18'000);
    CHECK(std::ranges::max(steps) <= 20'000);
}

TEST_CASE("turns: pauses grow with the pressure and the size of the writes", "[turns]") {
    const auto pause_after = [](double pressure, std::size_t size) {
        turn_schedule schedule{hundred_steps};
        schedule.end_batch(pressure);
        account writer;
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
    turn_schedule schedule{turn_limits{}};
    account heavy;
    account light;
    schedule.note_write(heavy, 100, 1h);
    heavy.write_size = 300'000;
    CHECK_FALSE(schedule.has_enough_in_flight(heavy, 1h));

    heavy.write_size = 0;
    schedule.note_write(light, 100, 1h);
    schedule.note_write(heavy, 100, 1h + 10ms);
    heavy.write_size = 300'000;
    CHECK(schedule.has_enough_in_flight(heavy, 1h + 99ms));
    CHECK_FALSE(schedule.has_enough_in_flight(heavy, 1h + 100ms));
}

TEST_CASE("turns: a parked connection gets its turn once the disk has read its row", "[turns]") {
    turn_schedule schedule{hundred_steps};
    int turn_count = 0;
    account cold{[&] {
        ++turn_count;
    }};
    rows::disk_turn current;
    {
        const disk_scope disk{schedule, cold, current};
        current.awaited = 7;
        REQUIRE(current.pause_if(true));
    }
    schedule.await_turn(cold);
    schedule.on_rows_fetched([](rows::fetch_ticket each) { return each != 7; });
    schedule.give_turns();
    CHECK(turn_count == 0);
    CHECK_FALSE(schedule.has_work());

    schedule.on_rows_fetched([](rows::fetch_ticket each) { return each == 7; });
    schedule.give_turns();
    CHECK(turn_count == 1);
    CHECK_FALSE(schedule.has_waiting());
}

TEST_CASE("turns: while memory is short the large reads wait and one of them grows", "[turns]") {
    constexpr std::size_t megabyte = std::size_t{1} << 20U;
    turn_schedule schedule{turn_limits{.read_size_max = 8 * megabyte}};
    std::array<account, 2> large;
    account small;
    schedule.resize_read(large[0], 0, 5 * megabyte);
    CHECK(schedule.may_grow(large[0]));
    schedule.resize_read(large[1], 0, 5 * megabyte);
    schedule.resize_read(small, 0, 1000);

    CHECK(schedule.may_grow(large[1]));
    CHECK_FALSE(schedule.may_grow(large[0]));
    CHECK(schedule.may_grow(small));
    CHECK(schedule.is_in_the_way(large[1]));
    CHECK_FALSE(schedule.has_work());

    schedule.close(large[1]);
    CHECK(schedule.has_work());
    CHECK(schedule.may_grow(large[0]));
    schedule.close(large[0]);
}

} // namespace conclave::replica
