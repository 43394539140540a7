/// New rows that are adjacent, between rows that exist.
#include "test/unit/store/store_fixture.hpp"

#include <fmt/format.h>

#include <random>

namespace conclave::store::testing::row_writer_test {

namespace {

row_key key_of(unsigned parent, unsigned child) {
    return {table::node, fmt::format("{:04}/{:06}", parent, child)};
}

} // namespace

TEST_CASE("row writer: sequential rows in the middle of a table fill their pages", "[store]") {
    const temporary_directory here;
    const auto store = must_open(settings_in(here.path() / "checkpoint"));
    constexpr std::size_t value_size = 170;
    row_map model;
    for (const unsigned parent : {9U, 1U, 5U, 3U, 7U, 2U, 8U, 4U}) {
        row_changes changes;
        for (unsigned child = 0; child < 1000 + parent; ++child) {
            changes[key_of(parent, child)] = bytes(value_size, 'v');
        }
        must_commit(*store, changes);
        apply_to(model, changes);
    }
    constexpr std::size_t row_size = value_size + 22; // with its key and LMDB's header
    CHECK(store->measure().table_size < model.size() * row_size * 5 / 4);
    CHECK((contents(store->reader()) == model));
}

TEST_CASE("row writer: rows after new ones keep their values or take their changes", "[store]") {
    const auto seed = GENERATE(range(1U, 6U));
    std::mt19937 random{seed};
    const auto pick = [&](unsigned count) {
        return static_cast<unsigned>(random() % count);
    };
    const temporary_directory here;
    const auto store = must_open(settings_in(here.path() / "checkpoint"));
    row_map model;
    for (int step = 0; step < 30; ++step) {
        CAPTURE(seed, step);
        row_changes changes;
        const auto change = [&](const row_key& key) {
            const std::size_t size = pick(50) == 0 ? pick(9000) : pick(400);
            changes[key] = bytes(size, static_cast<char>('a' + pick(26)));
        };
        for (int stretch = 0; stretch < 3; ++stretch) {
            const unsigned parent = pick(12);
            const unsigned first = pick(100'000);
            const unsigned end = first + 1 + pick(150);
            for (unsigned child = first; child < end; ++child) {
                change(key_of(parent, child));
            }
            auto following = model.lower_bound(key_of(parent, end));
            for (unsigned left = pick(20); left != 0 && following != model.end(); --left) {
                if (const unsigned action = pick(4); action == 0) {
                    changes[following->first] = std::nullopt;
                } else if (action == 1) {
                    change(following->first);
                }
                ++following;
            }
        }
        must_commit(*store, changes);
        apply_to(model, changes);
        REQUIRE((contents(store->reader()) == model));
    }
}

} // namespace conclave::store::testing::row_writer_test
