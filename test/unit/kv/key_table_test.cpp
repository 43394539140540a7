#include "server/core/etcd/kv/state/key_table.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

using test::key_store;
using test::texts;

namespace {

const bytes start(key_table::long_key_size, 'k');

texts keys_from(const key_table& keys, bytes_view from) {
    texts found;
    keys.for_each(from, [&](bytes_view key, const key_row&) {
        found.emplace_back(key);
        return true;
    });
    return found;
}

} // namespace

TEST_CASE("key table: keys of any length are in order", "[kv][key_table]") {
    test::memory_tables tables;
    rows::write_buffer rows{tables};
    key_table keys{rows};
    const texts names{
        "a", start.substr(1), start, start + '\0', start + "a", start + "ab", start + "b", "l"};
    for (const std::size_t index : {5U, 0U, 7U, 2U, 4U, 1U, 6U, 3U}) {
        REQUIRE_FALSE(keys.find(names[index]));
        keys.insert(names[index], {.version = static_cast<std::int64_t>(index)});
    }
    CHECK(keys_from(keys, {}) == names);
    for (std::size_t index = 0; index < names.size(); ++index) {
        CHECK(keys.find(names[index])->record().version == static_cast<std::int64_t>(index));
        CHECK(
            keys_from(keys, names[index]) ==
            texts(names.begin() + static_cast<int>(index), names.end())
        );
    }
    keys.update(start + "a", {.version = 99});
    CHECK(keys.find(start + "a")->record().version == 99);
    for (const std::string& name : names) {
        keys.erase(name);
        CHECK_FALSE(keys.find(name));
    }
    CHECK(keys_from(keys, {}).empty());
}

TEST_CASE("key table: a damaged row is found", "[kv][key_table]") {
    key_store store;
    store.put("a", "1");
    store.put(start + "1", "1");
    store.checkpoint();
    for (const bytes_view key : {bytes_view{"a"}, bytes_view{start}}) {
        REQUIRE(store.tables().damage(rows::table::kv_key, key));
        CHECK_THROWS_AS(store.all(), rows::corrupt_state);
        REQUIRE(store.tables().damage(rows::table::kv_key, key)); // flips it back
    }
    CHECK(store.all().size() == 2);
}

TEST_CASE("key table: keys that begin alike for 480 bytes have a limit", "[kv][key_table]") {
    key_store store;
    const bytes half(key_table::shared_row_size_max / 2, 'x');
    CHECK(store.put(start + "1" + half).failed == error::none);
    CHECK(store.put(start + "2" + half).failed == error::request_too_large);
    CHECK(store.put(start + "2").failed == error::none);
    CHECK(store.put(start + "1" + half, "again").failed == error::none);

    // A deletion makes room as soon as it is compacted, whether its row is gone or not.
    store.remove(start + "1" + half);
    CHECK(store.put(start + "2" + half).failed == error::request_too_large);
    store.put("a");
    store.compact(store->revision());
    CHECK(store.put(start + "2" + half).failed == error::none);

    // A single key may be larger.
    CHECK(store.put("l" + half + half + half).failed == error::none);
}

TEST_CASE("key table: long keys are attached to leases", "[kv][key_table]") {
    key_store store;
    store.grant(7);
    store.grant(8);
    store.put(start + "a", "", 7);
    store.put(start + "b", "", 8);
    store.put(start + "c", "", 7);
    store.put("a", "", 7);
    store.remove(start + "a");
    CHECK_FALSE(store->check_rows([] {}).has_searched);
    CHECK(store.revoke(7) == error::none);
    CHECK(store.changes(7) == texts{"7.0 delete a", "7.1 delete " + start + "c"});
    CHECK_FALSE(store->check_rows([] {}).has_searched);
    CHECK(store.revoke(8) == error::none);
    store.checkpoint();
    CHECK(store.tables().row_count(rows::table::kv_attached) == 0);
    CHECK(store->key_count() == 0);
}

} // namespace conclave::kv
