/// Keys and nodes whose rows are not in memory.
#include "test/unit/replica/etcd_ensemble.hpp"

#include <catch2/catch.hpp>

#include <set>

namespace conclave::keys_on_disk_test {

using kv::method;

TEST_CASE("keys on disk: their reads wait aside while others are answered", "[replica]") {
    test::etcd_ensemble servers{GENERATE(1U, 3U)};
    const bytes large_value(1000, 'v');
    servers.must(method::put, kv::put_request{"cold", large_value});
    servers.must(method::put, kv::put_request{"hot", "1"});
    core::server& server = servers.member().server();
    server.request_checkpoint(servers.member().now());
    servers.settle();
    const rows::table cold_table = GENERATE(rows::table::kv_key, rows::table::kv_event);
    bool is_fetched = false;
    servers.member().tables().is_on_disk = [&](rows::table in, bytes_view key) {
        return !is_fetched && in == cold_table && key != "hot";
    };
    const auto report_progress = [&] {
        server.on_rows_fetched(servers.member().now());
        servers.settle();
    };

    std::vector<kv::call_id> waiting(40);
    for (kv::call_id& each : waiting) {
        each = servers.begin(method::range, kv::range_request{"cold"});
    }
    CHECK(servers.must<kv::range_response>(method::range, kv::range_request{"hot"})->count == 1);
    servers.must(method::put, kv::put_request{"hot", "2"});
    report_progress();
    const auto has_ended = [&](kv::call_id call) {
        return servers.member().log_of(call).end.has_value();
    };
    CHECK(std::ranges::none_of(waiting, has_ended));
    const kv::call_id cancelled = waiting.back();
    waiting.pop_back();
    servers.cancel(cancelled);

    is_fetched = true;
    report_progress();
    for (const kv::call_id each : waiting) {
        REQUIRE(has_ended(each));
        CHECK(servers.await(each).take<kv::range_response>()->kvs.at(0).value == large_value);
    }
    CHECK_FALSE(has_ended(cancelled));
}

TEST_CASE(
    "keys on disk: a read that the server itself begins needs no further input", "[replica]"
) {
    test::etcd_ensemble server;
    server.must(method::put, kv::put_request{"a", "1"});
    server.member().tables().is_on_disk = [](rows::table /*in*/, bytes_view /*key*/) {
        return false;
    };
    CHECK(server.call(method::leader, kv::leader_request{"election"}).end.has_value());
}

TEST_CASE("defragment: it ends with the checkpoint that finishes the smaller file", "[replica]") {
    const bool is_other_request_first = GENERATE(false, true);
    test::etcd_ensemble server;
    server.member().hold_checkpoints = true;
    const kv::call_id call = server.begin(method::defragment, kv::empty_request{});
    for (int count = 0; count < 3; ++count) {
        REQUIRE_FALSE(server.await(call).end.has_value());
        CHECK(server.await(call).is_under_way);
        REQUIRE(server.member().has_checkpoint());
        if (count < 2) {
            server.member().server().etcd().note_unfinished_shrinking();
        }
        server.member().complete_checkpoint(true);
        if (is_other_request_first) {
            server.member().server().request_upkeep(server.member().now());
        }
    }
    CHECK(server.await(call).end == kv::error::none);
}

TEST_CASE("defragment: it continues when its client gives up", "[replica]") {
    test::etcd_ensemble server;
    test::replica_driver& member = server.member();
    member.hold_checkpoints = true;
    member.server().request_upkeep(member.now());
    const kv::call_id call = server.begin(method::defragment, kv::empty_request{});
    REQUIRE_FALSE(server.await(call).end.has_value());
    member.server().etcd().on_call_gone(call, member.now());

    member.complete_checkpoint(true);
    server.settle();

    REQUIRE(member.has_checkpoint());
    member.complete_checkpoint(true);
    CHECK_FALSE(server.await(call).end.has_value());
    CHECK_FALSE(member.has_checkpoint());
}

TEST_CASE("keys on disk: a compaction that removes megabytes is saved at once", "[replica]") {
    test::etcd_ensemble server;
    const bool is_large = GENERATE(false, true);
    const bytes value(is_large ? 1'000'000 : 1000, 'v');
    constexpr std::int64_t put_count = 10;
    for (std::int64_t count = 0; count < put_count; ++count) {
        server.must(method::put, kv::put_request{"key", value});
    }
    server.checkpoint(server.at);

    server.must(method::compact, kv::compaction_request{put_count + 1, true});

    CHECK(server.member().tables().row_count(rows::table::kv_event) == (is_large ? 1 : 10));
}

TEST_CASE("keys on disk: a compaction waits aside for many rows at once", "[replica]") {
    test::etcd_ensemble server;
    constexpr std::int64_t key_count = 50;
    for (std::int64_t number = 0; number < key_count; ++number) {
        server.must(method::put, kv::put_request{"cold/" + std::to_string(number), "1"});
    }
    server.must(method::delete_range, kv::delete_range_request{"cold/", "cold0"});
    server.must(method::put, kv::put_request{"hot", "1"});
    server.checkpoint(server.at);
    const rows::table cold_table = GENERATE(rows::table::kv_key, rows::table::kv_event);
    std::set<bytes> asked;
    bool is_fetched = false;
    server.member().tables().has_cold_scans = false;
    server.member().tables().is_on_disk = [&](rows::table in, bytes_view key) {
        if (is_fetched || in != cold_table || key == "hot") {
            return false;
        }
        asked.emplace(key);
        return true;
    };

    const auto call = server.begin(method::compact, kv::compaction_request{key_count + 3, true});
    server.must(method::put, kv::put_request{"hot", "2"});
    server.checkpoint(server.at);
    server.member().server().on_rows_fetched(server.member().now()); // those of others
    CHECK_FALSE(server.await(call).end.has_value());
    CHECK(asked.size() == (cold_table == rows::table::kv_key ? key_count : 2 * key_count));
    CHECK_FALSE(server.member().tables().has_fetched_whole_change);

    is_fetched = true;
    server.member().server().on_rows_fetched(server.member().now());
    CHECK(server.await(call).end == kv::error::none);
    server.checkpoint(server.at);
    CHECK(server.member().tables().row_count(rows::table::kv_key) == 1);
}

TEST_CASE("nodes on disk: a follower and a replay ask for them ahead", "[replica]") {
    test::replica_ensemble servers{3};
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        servers.start(id);
    }
    const std::uint32_t leader = servers.elect();
    const std::uint32_t follower = leader == 1 ? 2 : 1;
    servers.ask(leader, test::create_frame(1, "/parent"));
    servers.checkpoint(follower);
    std::set<bytes> asked_names;
    servers[follower].tables().is_on_disk = [&](rows::table in, bytes_view key) {
        if (in == rows::table::node) {
            asked_names.emplace(tree::node_key::name_in(key));
        }
        return true;
    };
    const auto client = servers[leader].connect();
    servers[leader].send(client, test::connect_frame(30'000));
    servers.settle();

    for (const char* const path : {"/parent/a", "/parent/b", "/parent/c"}) {
        servers[leader].send(client, test::create_frame(1, path));
    }
    servers.settle();
    CHECK(std::exchange(asked_names, {}) == std::set<bytes>{"a", "b", "c", "parent"});

    servers.ask(leader, test::create_frame(2, "/later")); // its record says what is committed
    servers.crash(follower);
    servers.start(follower);
    CHECK((asked_names.contains("b") && asked_names.contains("c")));
    CHECK(servers[follower].server().zookeeper().nodes().find("/parent/c").has_value());
}

} // namespace conclave::keys_on_disk_test
