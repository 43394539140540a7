/// Writes as clients see them: revisions, versions, previous values.
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

using test::key_store;
using test::texts;

TEST_CASE("kv state: a new state is empty at revision 1", "[kv][state]") {
    key_store store{false};
    CHECK_FALSE(store->is_active());
    CHECK(store->revision() == 1);
    CHECK(store->digest() == rows::digest{});
    CHECK(store.all().empty());
    CHECK(store.put("a").failed == error::not_capable);
    store.checkpoint();
    CHECK(store.tables().row_count(rows::table::kv_meta) == 0);

    store.apply(method::begin, {});
    CHECK(store->is_active());
    CHECK(store->revision() == 1);
    CHECK_FALSE(store->digest() == rows::digest{});
}

TEST_CASE("kv state: each order that changes a key adds one revision", "[kv][state]") {
    key_store store;
    store.put("a");
    CHECK(store->revision() == 2);
    store.put("b");
    store.put("c");
    CHECK(store->revision() == 4);
    CHECK(store.remove("a", "c")->deleted == 2);
    CHECK(store->revision() == 5);
    CHECK(
        store.changes() ==
        texts{"2.0 put a", "3.0 put b", "4.0 put c", "5.0 delete a", "5.1 delete b"}
    );
}

TEST_CASE("kv state: an order that changes no key adds no revision", "[kv][state]") {
    key_store store;
    store.put("a");
    CHECK(store.remove("x")->deleted == 0);
    CHECK(store.grant(7) == error::none);
    store.txn({.success = {test::delete_op({"x"}), test::range_op({"a"})}});
    CHECK(store.compact(1) == error::none);
    CHECK(store->revision() == 2);
}

TEST_CASE("kv state: a key counts its versions since it was created", "[kv][state]") {
    key_store store;
    store.put("a", "1");
    store.put("b", "1");
    store.put("a", "2");
    CHECK(store.all() == texts{"a=2 2/4/2", "b=1 3/3/1"});
    store.remove("a");
    store.put("a", "3");
    CHECK(store.all() == texts{"a=3 6/6/1", "b=1 3/3/1"});
}

TEST_CASE("kv state: a put returns the previous key on request", "[kv][state]") {
    key_store store;
    CHECK_FALSE(store.put({.key = "a", .value = "1", .prev_kv = true})->prev_kv);
    const auto second = store.put({.key = "a", .value = "2", .prev_kv = true});
    REQUIRE(second->prev_kv);
    CHECK(to_text(*second->prev_kv) == "a=1 2/2/1");
    CHECK_FALSE(store.put({.key = "a", .value = "3"})->prev_kv);
}

TEST_CASE("kv state: a put can keep the value or the lease", "[kv][state]") {
    key_store store;
    store.grant(7);
    CHECK(store.put({.key = "a", .ignore_value = true}).failed == error::key_not_found);
    CHECK(store.put({.key = "a", .ignore_lease = true}).failed == error::key_not_found);
    store.put("a", "1", 7);
    store.put({.key = "a", .value = "2", .ignore_lease = true});
    CHECK(store.all() == texts{"a=2 2/3/2/7"});
    store.put({.key = "a", .ignore_value = true});
    CHECK(store.all() == texts{"a=2 2/4/3"});
}

TEST_CASE("kv state: a put with an unknown lease is refused", "[kv][state]") {
    key_store store;
    CHECK(store.put("a", "1", 7).failed == error::lease_not_found);
    // The lease is checked before the key; in a Txn it is the other way round.
    CHECK(
        store.put({.key = "a", .lease = 7, .ignore_value = true}).failed == error::lease_not_found
    );
    const auto txn =
        store.txn({.success = {test::put_op({.key = "a", .lease = 7, .ignore_value = true})}});
    CHECK(txn.failed == error::key_not_found);
    CHECK(store->revision() == 1);
}

TEST_CASE("kv state: a deletion returns the deleted keys on request", "[kv][state]") {
    key_store store;
    store.put("a", "1");
    store.put("b", "2");
    store.put("c", "3");
    const auto deletion = store.remove("a", "c", true);
    CHECK(deletion->deleted == 2);
    CHECK(to_text(deletion->prev_kvs) == texts{"a=1 2/2/1", "b=2 3/3/1"});
    CHECK(store.remove("c")->prev_kvs.empty());
    CHECK(store->key_count() == 0);
    CHECK(store->live_size() == 0);
}

TEST_CASE("kv state: a deletion has only its key and revision", "[kv][state]") {
    key_store store;
    store.put("a", "1");
    store.remove("a");
    store->for_each_change({3, 0}, [](const change& each) {
        CHECK(each.type == event_type::deletion);
        CHECK(each.now == key_value{.key = "a", .mod_revision = 3});
        return true;
    });
}

TEST_CASE("kv state: the count and size are those of the keys that exist", "[kv][state]") {
    key_store store;
    store.put("a", "123");
    store.put("bb", "1");
    CHECK(store->key_count() == 2);
    CHECK(store->live_size() == 7);
    store.put("a", "1");
    CHECK(store->live_size() == 5);
    store.remove("bb");
    CHECK(store->key_count() == 1);
    CHECK(store->live_size() == 2);
}

TEST_CASE("kv state: bytes that are no order have the same result everywhere", "[kv][state]") {
    key_store store;
    const rows::digest before = store->digest();
    std::size_t steps = test::any_steps;
    const auto apply = [&](const order& what) {
        return store->apply(store.next_zxid(), what, true, steps)->failed;
    };
    CHECK(apply({3, method::put, {}, encode(put_request{.key = "a"})}) == error::corrupt);
    CHECK(apply({1, static_cast<method>(99), {}, {}}) == error::corrupt);
    CHECK(apply({1, method::range, {}, {}}) == error::corrupt);
    for (const method each :
         {method::put,
          method::delete_range,
          method::txn,
          method::compact,
          method::lease_grant,
          method::lease_revoke,
          method::publish}) {
        CHECK(apply({1, each, {}, "\x0b"}) == error::malformed_request);
    }
    CHECK(apply({1, method::put, {}, {}}) == error::empty_key);
    CHECK(apply({1, method::delete_range, {}, {}}) == error::none);
    CHECK(
        apply({1, method::txn, {}, encode(txn_request{.success = {{}}})}) == error::key_not_found
    );
    CHECK(store->digest() == before);
}

TEST_CASE("kv state: a member publishes its addresses", "[kv][state]") {
    key_store store;
    const rows::digest before = store->digest();
    const member first{.id = 5, .name = {"one"}, .client_urls = {{"http://a:2379"}}};
    store.apply(method::publish, encode(first));
    store.apply(method::publish, encode(member{.id = 3, .name = {"two"}}));
    CHECK_FALSE(store->digest() == before);
    CHECK_FALSE(store->find_member(4));
    store.checkpoint();
    store.restart();
    CHECK(store->find_member(3)->name.value == "two");
    CHECK(store->find_member(5)->client_urls == std::vector<text_view>{{"http://a:2379"}});
}

TEST_CASE("kv state: everything is there after a restart", "[kv][state]") {
    key_store store;
    store.grant(7);
    store.put("a", "1", 7);
    store.put("b", "2");
    store.remove("b");
    store.compact(2);
    const rows::digest digest = store->digest();
    store.checkpoint();
    store.restart();
    CHECK(store->is_active());
    CHECK(store->revision() == 4);
    CHECK(store->compacted() == 2);
    CHECK(store->digest() == digest);
    CHECK(store.all() == texts{"a=1 2/2/1/7"});
    CHECK(store->find_lease(lease_id{7}) == granted_lease{lease_id{7}, 60});
}

} // namespace conclave::kv
