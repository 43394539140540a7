#include "server/core/etcd/kv/state/compaction.hpp"
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace conclave::kv {

using test::key_store;
using test::texts;

TEST_CASE("kv compaction: only a revision that exists and is not compacted", "[kv][compaction]") {
    // All seen on etcd 3.4.23, also that revision 0 can be compacted once.
    key_store store;
    store.put("a");
    CHECK(store.compact(3) == error::future_revision);
    CHECK(store.compact(0) == error::none);
    CHECK(store.compact(0) == error::compacted);
    CHECK(store->compacted() == 0);
    CHECK(store.compact(2) == error::none);
    CHECK(store.compact(2) == error::compacted);
    CHECK(store.compact(1) == error::compacted);
    CHECK(store->compacted() == 2);
    CHECK(store->revision() == 2);
}

TEST_CASE("kv compaction: the newest change of each key stays", "[kv][compaction]") {
    key_store store;
    store.put("a", "1");
    store.put("a", "2");
    store.put("b", "1");
    store.put("a", "3");
    store.compact(4);
    CHECK(store->has_to_sweep());
    store.sweep();
    CHECK_FALSE(store->has_to_sweep());
    CHECK(store.changes() == texts{"3.0 put a", "4.0 put b", "5.0 put a"});
    CHECK(store.all(4) == texts{"a=2 2/3/2", "b=1 4/4/1"});
}

TEST_CASE("kv compaction: a deletion at its revision stays until the next", "[kv][compaction]") {
    key_store store;
    store.put("a");
    store.put("b");
    store.remove("a");
    store.remove("b");
    store.compact(5);
    store.sweep();
    CHECK(store.changes() == texts{"5.0 delete b"});
    store.put("c");
    store.compact(6);
    store.sweep();
    CHECK(store.changes() == texts{"6.0 put c"});
    store.checkpoint();
    CHECK(store.tables().row_count(rows::table::kv_key) == 1);
    CHECK(store.tables().row_count(rows::table::kv_event) == 1);
}

TEST_CASE("kv compaction: a key that was created again keeps its new life", "[kv][compaction]") {
    key_store store;
    store.put("a", "1");
    store.remove("a");
    store.put("a", "2");
    store.compact(3);
    store.sweep();
    CHECK(store.all(3).empty());
    CHECK(store.all() == texts{"a=2 4/4/1"});
    store.compact(4);
    store.sweep();
    CHECK(store.changes() == texts{"4.0 put a"});
}

TEST_CASE("kv compaction: the key before a change is unknown if compacted", "[kv][compaction]") {
    key_store store;
    store.put("a", "1");
    store.put("a", "2");
    store.put("a", "3");
    const auto before = [&] {
        texts found;
        store->for_each_change(
            {std::max<std::int64_t>(store->compacted(), 1), 0},
            [&](const change& each) {
                const auto key = store->before(each);
                found.push_back(key ? to_text(*key) : "none");
                return true;
            }
        );
        return found;
    };
    CHECK(before() == texts{"none", "a=1 2/2/1", "a=2 2/3/2"});
    store.compact(3);
    CHECK(before() == texts{"none", "a=2 2/3/2"}); // also before the rows are gone
    store.sweep();
    CHECK(before() == texts{"none", "a=2 2/3/2"});
}

TEST_CASE("kv compaction: what is kept can be read until it is released", "[kv][compaction]") {
    key_store store;
    store.put("a", "1");
    store.put("a", "2");
    auto kept = store->keep(2);
    store.remove("a");
    store.compact(4);
    store.sweep();
    CHECK_FALSE(store->has_to_sweep());
    CHECK(store.changes() == texts{"2.0 put a", "3.0 put a", "4.0 delete a"});
    kept.reset();
    CHECK(store->has_to_sweep());
    store.sweep();
    CHECK(store.changes() == texts{"4.0 delete a"});
}

TEST_CASE("kv compaction: a restart in the middle loses nothing", "[kv][compaction]") {
    for (std::size_t count = 1; count < 16; ++count) {
        INFO("steps " << count);
        key_store store;
        for (int round = 0; round < 3; ++round) {
            store.put("a", "1");
            store.put("b", "1");
            store.remove("a");
        }
        store.compact(8);
        std::size_t steps = count;
        store->sweep(steps);
        const rows::digest digest = store->digest();
        store.checkpoint();
        store.restart();
        CHECK(store->digest() == digest);
        CHECK(store->revision() == 10);
        CHECK(store.all(8) == texts{"a=1 8/8/1", "b=1 3/6/2"});
        store.sweep();
        CHECK(store.changes() == texts{"6.0 put b", "8.0 put a", "9.0 put b", "10.0 delete a"});
        CHECK_FALSE(store->check_rows([] {}).has_searched);
    }
}

TEST_CASE("kv compaction: rounds and restarts do not change what stays", "[kv][compaction]") {
    std::mt19937 random{GENERATE(range(0U, 20U))};
    key_store store;
    for (int count = 0; count < 200; ++count) {
        const bytes key = std::to_string(random() % 20);
        const error failed = random() % 3 == 0 ? store.remove(key).failed : store.put(key).failed;
        REQUIRE(failed == error::none);
    }
    const std::int64_t compacted = store->revision() - 10;
    store.compact(compacted);
    store.checkpoint();
    store.sweep();

    rows::write_buffer unsaved{store.tables()};
    usage used{unsaved};
    for (compaction::position saved; saved.completed < compacted;) {
        compaction restarted{unsaved, saved, used, 1 + random() % 10};
        for (auto turns = random() % 8; turns != 0; --turns) {
            std::size_t steps = 3;
            restarted.work(compacted, steps);
        }
        saved = restarted.reached();
    }

    const auto rows_of = [](const rows::write_buffer& all) {
        texts found;
        for (const rows::table each : {rows::table::kv_event, rows::table::kv_key}) {
            all.scan(each, {}, [&](bytes_view key, bytes_view /*value*/) {
                found.emplace_back(key);
                return true;
            });
        }
        return found;
    };
    CHECK(rows_of(unsaved) == rows_of(store.rows()));
}

TEST_CASE("kv compaction: an imported history may have gaps after a deletion", "[kv][compaction]") {
    key_store store;
    key_value later;
    later.key = "a";
    later.create_revision = 4;
    later.version = 2;
    const event_type type = GENERATE(event_type::put, event_type::deletion);
    REQUIRE(store->adopt({{3, 0}, event_type::deletion, later, {}}, true) == error::none);
    REQUIRE(store->adopt({{5, 0}, type, later, {}}, true) == error::none);
    store.compact(5);
    store.sweep();
    CHECK(store.changes() == texts{type == event_type::put ? "5.0 put a" : "5.0 delete a"});
}

TEST_CASE("kv compaction: scattered overwrites share their pages", "[kv][compaction]") {
    key_store store;
    for (const int stride : {1, 37}) {
        for (int number = 0; number < 100; ++number) {
            store.put(std::to_string(number * stride % 100));
        }
    }
    store.compact(store->revision());
    store.sweep();
    CHECK(store->swept_page_size() == 25'600);
    store.checkpoint();
    CHECK(store->swept_page_size() == 0);
}

} // namespace conclave::kv
