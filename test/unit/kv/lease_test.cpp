#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

using test::key_store;
using test::texts;

namespace {

texts keys_of(key_store& store, std::int64_t lease) {
    texts keys;
    store->for_each_key_of(lease_id{lease}, [&](bytes_view key) { keys.emplace_back(key); });
    return keys;
}

} // namespace

TEST_CASE("kv lease: an id is granted once", "[kv][lease]") {
    key_store store;
    const outcome granted = store.apply(method::lease_grant, encode(lease_grant_request{30, 7}));
    CHECK(granted.granted == granted_lease{lease_id{7}, 30});
    CHECK(decode<lease_grant_response>(granted.answer)->ttl == 30);
    CHECK(store.grant(7) == error::lease_exists);
    CHECK(store.grant(0) == error::lease_not_found);
    CHECK(store.grant(-7) == error::none);
    CHECK(store->revision() == 1);
    texts found;
    store->for_each_lease([&](const granted_lease& each) {
        found.push_back(std::to_string(each.id.value));
    });
    CHECK(found == texts{"7", "-7"});
}

TEST_CASE("kv lease: a key belongs to the lease of its last put", "[kv][lease]") {
    key_store store;
    store.grant(7);
    store.grant(8);
    store.put("b", "", 7);
    store.put("a", "", 7);
    store.put("c", "", 7);
    CHECK(keys_of(store, 7) == texts{"a", "b", "c"});
    store.put("b", "", 8);
    store.put("c");
    CHECK(keys_of(store, 7) == texts{"a"});
    CHECK(keys_of(store, 8) == texts{"b"});
    store.remove("a");
    CHECK(keys_of(store, 7).empty());
}

TEST_CASE("kv lease: the list of its keys takes one step for each later change", "[kv][lease]") {
    const std::int64_t later_lease = GENERATE(0, 7);
    const auto steps_beside = [later_lease](int change_count) {
        key_store store;
        store.grant(7);
        for (const bytes_view key : {"a", "b", "hot"}) {
            store.put(key, "", 7);
        }
        const bytes request = encode(lease_time_to_live_request{7, true});
        reading read{*store, method::lease_time_to_live, request, {}};
        std::size_t steps = 1;
        REQUIRE_FALSE(read.work(steps));
        for (int count = 0; count < change_count; ++count) {
            store.put("hot", "", later_lease);
        }
        steps = test::any_steps;
        REQUIRE(read.work(steps));
        const bytes answer = read.take_answer();
        const auto keys = decode<lease_time_to_live_response>(answer)->keys;
        CHECK(texts{keys.begin(), keys.end()} == texts{"a", "b", "hot"});
        return test::any_steps - steps;
    };
    CHECK(steps_beside(61) - steps_beside(1) == 60);
}

TEST_CASE("kv lease: the list of its keys pays for each shared row it reads", "[kv][lease]") {
    const auto steps_beside_a_write = [](const bytes& start) {
        key_store store;
        store.grant(7);
        for (const bytes& key : {bytes{"a"}, start + "1", start + "2"}) {
            store.put(key, "", 7);
        }
        const bytes request = encode(lease_time_to_live_request{7, true});
        reading read{*store, method::lease_time_to_live, request, {}};
        std::size_t steps = 1;
        REQUIRE_FALSE(read.work(steps));
        store.put("other");
        steps = test::any_steps;
        REQUIRE(read.work(steps));
        const bytes answer = read.take_answer();
        CHECK(decode<lease_time_to_live_response>(answer)->keys.size() == 3);
        return test::any_steps - steps;
    };
    CHECK(steps_beside_a_write(bytes(long_key_size, 'k')) - steps_beside_a_write("k") == 100);
}

TEST_CASE("kv lease: its end deletes its keys at one revision", "[kv][lease]") {
    key_store store;
    store.grant(7);
    store.grant(8);
    for (const bytes_view key : {"c", "a", "b"}) {
        store.put(key, "", 7);
    }
    store.put("d", "", 8);
    const outcome revoked = store.apply(method::lease_revoke, encode(lease_request{7}));
    CHECK(revoked.revoked == lease_id{7});
    CHECK(store.changes(6) == texts{"6.0 delete a", "6.1 delete b", "6.2 delete c"});
    CHECK_FALSE(store->find_lease(lease_id{7}));
    CHECK(store.all() == texts{"d= 5/5/1/8"});
}

TEST_CASE("kv lease: the end of one without keys adds no revision", "[kv][lease]") {
    key_store store;
    const rows::digest before = store->digest();
    store.grant(7);
    CHECK_FALSE(store->digest() == before);
    CHECK(store.revoke(7) == error::none);
    CHECK(store.revoke(7) == error::lease_not_found);
    CHECK(store->revision() == 1);
    CHECK(store->digest() == before);
}

} // namespace conclave::kv
