/// A member that starts without data must not show its empty state to etcd clients.
#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "test/unit/replica/etcd_ensemble.hpp"

namespace conclave::new_member_test {

using kv::method;

/// Member 3 has lost its disk, and the others do not run.
struct lone_new_member : test::etcd_ensemble {
    lone_new_member() : etcd_ensemble(3) {
        must(method::put, kv::put_request{"key", "value"});
        stop_others();
        lose_everything(at = 3);
        read.serializable = true;
    }

    void stop_others() {
        crash(1);
        crash(2);
    }

    kv::range_request read{"key"};
};

TEST_CASE_METHOD(lone_new_member, "a new member: calls that show its state wait", "[replica]") {
    kv::txn_request txn;
    txn.success.emplace_back().request = read;

    CHECK_FALSE(call(method::range, read).end.has_value());
    CHECK_FALSE(call(method::range_stream, read).end.has_value());
    CHECK_FALSE(call(method::txn, txn).end.has_value());
    CHECK_FALSE(call(method::hash_kv, kv::empty_request{}).end.has_value());
    CHECK_FALSE(call(method::member_list, kv::member_list_request{true}).end.has_value());
    CHECK(stream(method::watch, test::watch_request_for("key")).messages.empty());
    call(method::snapshot, kv::empty_request{});
    CHECK(member().server().etcd().take_snapshot_calls().empty());
}

TEST_CASE_METHOD(lone_new_member, "a new member: operators can still inspect it", "[replica]") {
    must(method::status, kv::empty_request{});
    must(method::member_list, kv::member_list_request{false});
    member().certified_user = kv::server_caller;
    must(method::range, read);
}

TEST_CASE_METHOD(lone_new_member, "a new member: its snapshot ends the wait", "[replica]") {
    start(1);
    start(2);
    REQUIRE(elect() != 0);
    stop_others();

    CHECK(must<kv::range_response>(method::range, read)->count == 1);
}

TEST_CASE("a new member: a waiting read is answered after the first election", "[replica]") {
    test::replica_ensemble all{3};
    all.start(1);
    kv::range_request read{"key"};
    read.serializable = true;
    const kv::call_id call = all[1].begin(method::range, read);
    all.settle();
    REQUIRE_FALSE(all[1].log_of(call).end.has_value());

    all.start(2);
    all.start(3);
    REQUIRE(all.elect() != 0);

    CHECK(all[1].log_of(call).end == kv::error::none);
    CHECK_FALSE(all[1].server().is_new());
}

TEST_CASE("a restarted member: its ids and its term need no leader", "[replica]") {
    test::etcd_ensemble all{3};
    const kv::response_header before =
        all.must(method::put, kv::put_request{"key", "value"})->header.value();
    all.checkpoint(all.at);
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        all.crash(id);
    }

    all.start(all.at);

    const kv::response_header after = all.must(method::status, kv::empty_request{})->header.value();
    CHECK(after.cluster_id == before.cluster_id);
    CHECK(after.member_id == before.member_id);
    CHECK(after.raft_term == before.raft_term);
}

} // namespace conclave::new_member_test
