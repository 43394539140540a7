/// Reads of keys whose rows are not in memory.
#include "test/unit/replica/etcd_ensemble.hpp"

#include <catch2/catch.hpp>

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
        server.etcd().on_rows_fetched(servers.member().now());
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
    test::etcd_ensemble server;
    server.member().hold_checkpoints = true;
    const kv::call_id call = server.begin(method::defragment, kv::empty_request{});
    for (int count = 0; count < 3; ++count) {
        REQUIRE_FALSE(server.await(call).end.has_value());
        REQUIRE(server.member().has_checkpoint());
        if (count < 2) {
            server.member().server().etcd().note_unfinished_shrinking();
        }
        server.member().complete_checkpoint(true);
    }
    CHECK(server.await(call).end == kv::error::none);
}

} // namespace conclave::keys_on_disk_test
