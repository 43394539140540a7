#include "server/core/etcd/kv/watch/watch_index.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <random>

namespace conclave::kv {

namespace {

constexpr bytes_view all_after{"\0", 1};

watch watch_of(bytes_view key, bytes_view range_end, watch_need need = {}) {
    watch made;
    made.range = std::make_shared<const watched_range>(watched_range{bytes{key}, bytes{range_end}});
    made.need = need;
    return made;
}

/// All watches whose group the index finds, in ascending order of their addresses.
std::vector<const watch*> found_in(watch_index& index, bytes_view key, bool is_put = true) {
    std::vector<watch_group*> groups;
    index.find(key, is_put, groups);
    std::vector<const watch*> found;
    for (const watch_group* each : groups) {
        each->watches.for_each([&](watch& one) { found.push_back(&one); });
    }
    std::sort(found.begin(), found.end());
    return found;
}

} // namespace

TEST_CASE("watch index: watches of one range and one need share a group", "[kv][watch-index]") {
    watch_index index{1};
    for (const bytes_view end : {bytes_view{}, bytes_view{"c"}, all_after}) {
        watch first = watch_of("a", end);
        watch second = watch_of("a", end);
        watch other = watch_of("a", end, {.prev_kv = true});
        for (watch* each : {&first, &second, &other}) {
            index.add(*each);
        }
        CHECK(first.group == second.group);
        CHECK(first.range == second.range);
        CHECK(first.group != other.group);
        CHECK(index.watch_count() == 3);
        CHECK(index.remove(first));
        CHECK_FALSE(index.remove(second));
        CHECK(index.find_group(second) == nullptr);
        CHECK(&index.any() == &other);
        CHECK_FALSE(index.remove(other));
        CHECK(index.watch_count() == 0);
    }
}

TEST_CASE("watch index: the lowest key is in a range without an end", "[kv][watch-index]") {
    watch_index index{1};
    watch everything = watch_of(all_after, all_after);
    index.add(everything);
    CHECK(found_in(index, bytes_view{"\0", 1}) == std::vector<const watch*>{&everything});
    index.remove(everything);
}

TEST_CASE("watch index: a key has the watches whose range contains it", "[kv][watch-index]") {
    std::mt19937 random{7};
    const auto letter = [&] {
        return bytes(1, static_cast<char>('a' + random() % 20));
    };
    watch_index index{1};
    std::vector<std::unique_ptr<watch>> watches;
    for (int step = 0; step < 5000; ++step) {
        if (random() % 5 < 3) {
            const bytes key = letter();
            const unsigned kind = random() % 4;
            const bytes end = kind == 0 ? bytes{} : kind == 1 ? bytes{all_after} : key + letter();
            watches.push_back(std::make_unique<watch>(watch_of(key, end, {random() % 2 == 0})));
            index.add(*watches.back());
        } else if (!watches.empty()) {
            std::swap(watches[random() % watches.size()], watches.back());
            index.remove(*watches.back());
            watches.pop_back();
        }
        const bytes sought = letter() + (random() % 2 == 0 ? letter() : "");
        std::vector<const watch*> expected;
        for (const auto& each : watches) {
            if (each->range->key <= sought && each->range->keys().contains(sought)) {
                expected.push_back(each.get());
            }
        }
        std::sort(expected.begin(), expected.end());
        REQUIRE(found_in(index, sought) == expected);
        REQUIRE(index.watch_count() == watches.size());
    }
}

} // namespace conclave::kv
