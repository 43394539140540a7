/// The jump of revisions after a restore.
#include "server/core/etcd/kv/state/revision_jump.hpp"
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

using namespace test;

TEST_CASE("kv state: after skipped revisions the keys and leases are the same", "[kv][restore]") {
    key_store store;
    store.grant(7);
    store.put("a", "1", 7);
    store.put("b", "2");
    const texts before = store.all();
    store->skip_revisions(1000);
    store.checkpoint();
    store.restart();
    CHECK(store->revision() == 1003);
    CHECK(store->compacted() == 1003);
    CHECK(store.all() == before);
    CHECK(store->find_lease(lease_id{7}) == granted_lease{lease_id{7}, 60});
    CHECK(store->check_rows([] {}).digest == store->digest());
    store.put("b", "3");
    CHECK(store->revision() == 1004);
}

TEST_CASE("kv state: without a write of an etcd client no revisions are skipped", "[kv][restore]") {
    key_store store{false};
    store->skip_revisions(1000);
    CHECK(store->revision() == 1);
    CHECK(store->digest() == rows::digest{});
}

TEST_CASE("kv state: the revision after a restore is exact in JavaScript", "[kv][restore]") {
    CHECK(7 + revisions_to_skip(7, epoch{60'000'000}) == 60'000'000'000'000);
    CHECK(revisions_to_skip(0, epoch{0x7fffffff}) < std::int64_t{1} << 53U);
    CHECK(revisions_to_skip(std::int64_t{1} << 59U, epoch{60'000'000}) == 1'000'000'000);
}

} // namespace conclave::kv
