#include "server/core/rows/key_index.hpp"

#include <catch2/catch.hpp>

#include <deque>
#include <random>
#include <set>

using namespace conclave;
using conclave::rows::key_index;

namespace {

std::vector<bytes> keys_from(const key_index& index, bytes_view from) {
    std::vector<bytes> keys;
    for (key_index::position next = index.lower_bound(from); !next.is_at_end(); next.advance()) {
        keys.emplace_back(next.key());
    }
    return keys;
}

} // namespace

TEST_CASE("key index: an empty one has no key", "[rows][key_index]") {
    key_index index;
    CHECK(index.lower_bound("").is_at_end());
    CHECK_FALSE(index.contains("a"));
    CHECK(index.size() == 0);
    index.erase("a");
}

TEST_CASE("key index: keys that arrive in order fill the memory", "[rows][key_index]") {
    std::deque<bytes> keys;
    key_index index;
    for (int number = 100'000; number < 110'000; ++number) {
        index.insert(keys.emplace_back(std::to_string(number)));
    }
    CHECK(keys_from(index, "").size() == keys.size());
    CHECK(index.size() < keys.size() * sizeof(bytes_view) * 11 / 10);
    for (const bytes& each : keys) {
        index.erase(each);
    }
    CHECK(index.size() == 0);
}

TEST_CASE("key index: it does what a set does", "[rows][key_index]") {
    std::mt19937 random{3};
    std::deque<bytes> keys;
    for (int number = 0; number < 3'000; ++number) {
        keys.push_back(std::to_string(number));
    }
    key_index index;
    std::set<bytes_view> expected;
    for (int step = 0; step < 50'000; ++step) {
        const bytes& key = keys[random() % keys.size()];
        // Fills it, then empties it.
        if (random() % 10 < (step < 25'000 ? 7U : 3U)) {
            index.insert(key);
            expected.insert(key);
        } else {
            index.erase(key);
            expected.erase(key);
        }
        REQUIRE(index.contains(key) == expected.contains(key));
        if (step % 1'000 == 0) {
            const bytes& from = keys[random() % keys.size()];
            REQUIRE(
                keys_from(index, from) ==
                std::vector<bytes>(expected.lower_bound(from), expected.end())
            );
        }
    }
}
