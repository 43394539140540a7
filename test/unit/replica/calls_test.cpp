#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "test/support/replica_driver.hpp"
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica {

namespace {

using kv::method;
using test::replica_disk;
using test::replica_driver;
using test::replica_ensemble;
using namespace std::chrono_literals;

kv::put_request put_of(bytes_view key, bytes_view value, std::int64_t lease = 0) {
    kv::put_request put;
    put.key = key;
    put.value = value;
    put.lease = lease;
    return put;
}

kv::range_request range_of(bytes_view key, bool serializable = false) {
    kv::range_request range;
    range.key = key;
    range.serializable = serializable;
    return range;
}

std::int64_t must_put(replica_driver& at, bytes_view key, bytes_view value) {
    return at.ask<kv::put_response>(method::put, put_of(key, value))->header->revision;
}

/// Empty if there is no such key.
bytes value_of(replica_driver& at, bytes_view key) {
    const auto found = at.ask<kv::range_response>(method::range, range_of(key));
    return found->kvs.empty() ? bytes{} : bytes{found->kvs.front().value};
}

std::int64_t must_grant(replica_driver& at, std::int64_t ttl, std::int64_t id = 0) {
    kv::lease_grant_request grant;
    grant.ttl = ttl;
    grant.id = id;
    return at.ask<kv::lease_grant_response>(method::lease_grant, grant)->id;
}

kv::lease_request lease_of(std::int64_t id) {
    kv::lease_request request;
    request.id = id;
    return request;
}

kv::lease_time_to_live_request time_to_live_of(std::int64_t id) {
    kv::lease_time_to_live_request request;
    request.id = id;
    request.keys = true;
    return request;
}

kv::watch_request watch_of(bytes_view key, std::int64_t start = 0) {
    kv::watch_create_request create;
    create.key = key;
    create.start_revision = start;
    return {create};
}

} // namespace

// ---- a standalone server ----

TEST_CASE("calls: a key is read as it was put", "[replica][calls]") {
    replica_disk disk;
    replica_driver server{disk};
    const bytes key = "a";
    const bytes value = "1";
    CHECK(must_put(server, key, value) == 2);

    const auto found = server.ask<kv::range_response>(method::range, range_of(key));

    REQUIRE(found->kvs.size() == 1);
    CHECK(found->kvs.front().value == value);
    CHECK(found->kvs.front().create_revision == 2);
    CHECK(found->header->revision == 2);
    CHECK(found->header->cluster_id != 0);
    CHECK(found->header->member_id != 0);
    CHECK(found->header->raft_term != 0);
}

TEST_CASE("calls: keys survive a crash with and without a checkpoint", "[replica][calls]") {
    replica_disk disk;
    {
        replica_driver server{disk};
        must_put(server, "a", "1");
        server.server().request_checkpoint(server.now());
        server.settle();
        must_put(server, "b", "2");
    }
    replica_driver server{disk};
    CHECK(value_of(server, "a") == "1");
    CHECK(value_of(server, "b") == "2");
    CHECK(must_put(server, "a", "3") == 4);
}

TEST_CASE("calls: leases survive a crash for their full time", "[replica][calls][lease]") {
    replica_disk disk;
    std::int64_t kept = 0;
    {
        replica_driver server{disk};
        kept = must_grant(server, 10);
        server.ask<kv::put_response>(method::put, put_of("a", "1", kept));
        const std::int64_t revoked = must_grant(server, 10);
        server.ask<kv::header_response>(method::lease_revoke, lease_of(revoked));
        server.advance(8s);
    }
    replica_driver server{disk};
    CHECK(
        server.ask<kv::lease_leases_response>(method::lease_leases, kv::empty_request{})
            ->leases.size() == 1
    );
    server.advance(9s);
    CHECK(value_of(server, "a") == "1");
    server.advance(2s);
    CHECK(value_of(server, "a").empty());
}

TEST_CASE("calls: a request that is refused takes no place in the history", "[replica][calls]") {
    replica_disk disk;
    replica_driver server{disk};
    const zxid before = server.server().last_applied();
    CHECK(server.ask_in_vain(method::put, put_of("", "1")) == kv::error::empty_key);
    CHECK(
        server.ask_in_vain(method::put, put_of("a", bytes(1'600'000, 'x'))) ==
        kv::error::request_too_large
    );
    CHECK(server.server().last_applied() == before);
}

TEST_CASE("calls: nothing is compacted before the first write", "[replica][calls]") {
    core::settings compacting;
    compacting.keys.compaction_period = 10s;
    replica_disk disk;
    replica_driver server{disk, compacting};
    const std::size_t record_count = disk.log.size();
    server.advance(60s);
    CHECK(disk.log.size() == record_count);

    must_put(server, "a", "1");
    const std::int64_t newest = must_put(server, "a", "2");
    server.advance(60s);
    kv::range_request before = range_of("a");
    before.revision = newest - 1;
    const kv::call_id read = server.begin(method::range, before);
    server.settle();
    CHECK(server.log_of(read).end == kv::error::compacted);
}

TEST_CASE("calls: a watch gets the changes of its key", "[replica][calls]") {
    replica_disk disk;
    replica_driver server{disk};
    const kv::call_id stream = server.begin(method::watch, kv::empty_request{});
    server.send(stream, watch_of("a"));
    CHECK(server.log_of(stream).take<kv::watch_response>()->created);

    must_put(server, "a", "1");
    must_put(server, "b", "2");

    const auto seen = server.log_of(stream).take<kv::watch_response>();
    REQUIRE(seen->events.size() == 1);
    CHECK(seen->events.front().kv->value == "1");
    CHECK(server.log_of(stream).messages.empty());
}

TEST_CASE("calls: a lease that is not renewed expires with its keys", "[replica][calls][lease]") {
    replica_disk disk;
    replica_driver server{disk};
    const std::int64_t lease = must_grant(server, 10);
    CHECK(lease > 0);
    server.ask<kv::put_response>(method::put, put_of("a", "1", lease));

    server.advance(9s);
    const auto alive = server.ask<kv::lease_time_to_live_response>(
        method::lease_time_to_live, time_to_live_of(lease)
    );
    CHECK(alive->ttl <= 1);
    CHECK(alive->granted_ttl == 10);
    CHECK(alive->keys == std::vector<bytes_view>{"a"});
    CHECK(value_of(server, "a") == "1");

    server.advance(2s);
    CHECK(value_of(server, "a").empty());
    CHECK(
        server
            .ask<kv::lease_time_to_live_response>(
                method::lease_time_to_live, time_to_live_of(lease)
            )
            ->ttl == -1
    );
}

TEST_CASE("calls: a renewed lease lives on", "[replica][calls][lease]") {
    replica_disk disk;
    replica_driver server{disk};
    const std::int64_t lease = must_grant(server, 10);
    const kv::call_id stream = server.begin(method::lease_keep_alive, kv::empty_request{});
    for (int round = 0; round < 5; ++round) {
        server.advance(8s);
        server.send(stream, lease_of(lease));
        CHECK(server.log_of(stream).take<kv::lease_keep_alive_response>()->ttl == 10);
    }
    server.advance(11s);
    server.send(stream, lease_of(lease));
    CHECK(server.log_of(stream).take<kv::lease_keep_alive_response>()->ttl == 0);
}

TEST_CASE("calls: a read from before the election needs no further input", "[replica][calls]") {
    const instant now = replica_driver::first_instant;
    test::memory_tables tables;
    core::server server{{}, tables};
    server.start(now);
    kv::range_request asked;
    asked.key = "key";
    const bytes request = kv::encode(asked);
    const kv::call begun{{1, 1}, method::range, request, false, {}, {}};
    REQUIRE_FALSE(server.is_serving());
    server.etcd().on_calls({&begun, 1}, now);

    std::size_t answer_count = 0;
    for (bool is_busy = true; is_busy;) {
        core::outputs taken;
        server.take_outputs(taken, now);
        answer_count += taken.calls.size();
        is_busy = !taken.records.empty() || server.has_work();
        if (!taken.records.empty()) {
            server.on_persisted(taken.operation, now);
        } else if (is_busy) {
            server.on_idle(now);
        }
    }
    CHECK(answer_count == 1);
}

// ---- ensembles ----

TEST_CASE("calls: any server takes writes and shows them at once", "[replica][calls][ensemble]") {
    replica_ensemble all{3};
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        all.start(id);
    }
    const std::uint32_t leader = all.elect();
    const std::uint32_t follower = leader == 1 ? 2 : 1;
    const kv::call_id write = all[follower].begin(method::put, put_of("a", "1"));
    all.settle();
    CHECK(all[follower].log_of(write).take<kv::put_response>()->header->revision == 2);

    for (const std::uint32_t id : {1U, 2U, 3U}) {
        const kv::call_id read = all[id].begin(method::range, range_of("a"));
        all.settle();
        CHECK(all[id].log_of(read).take<kv::range_response>()->kvs.size() == 1);
    }
}

TEST_CASE(
    "calls: without a leader only serializable reads are answered", "[replica][calls][ensemble]"
) {
    replica_ensemble all{3};
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        all.start(id);
    }
    const std::uint32_t leader = all.elect();
    const std::uint32_t left = leader == 1 ? 2 : 1;
    const kv::call_id write = all[leader].begin(method::put, put_of("a", "1"));
    all.settle();
    CHECK(all[leader].log_of(write).end == kv::error::none);
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        if (id != left) {
            all.crash(id);
        }
    }
    all.run_for(5s);

    const kv::call_id local = all[left].begin(method::range, range_of("a", true));
    const kv::call_id linearizable = all[left].begin(method::range, range_of("a"));
    const kv::call_id impatient = all[left].begin(method::range, range_of("a"), true);
    all.settle();

    CHECK(all[left].log_of(local).take<kv::range_response>()->kvs.size() == 1);
    CHECK_FALSE(all[left].log_of(linearizable).end);
    CHECK(all[left].log_of(impatient).end == kv::error::no_leader);
    all.run_for(100ms);
    CHECK(all[left].log_of(linearizable).end == kv::error::try_another_member);
    all.start(leader);
    all.elect();
    const kv::call_id repeated = all[left].begin(method::range, range_of("a"));
    all.settle();
    CHECK(all[left].log_of(repeated).take<kv::range_response>()->kvs.size() == 1);
}

TEST_CASE("calls: a lease can be renewed at a follower", "[replica][calls][ensemble][lease]") {
    replica_ensemble all{3};
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        all.start(id);
    }
    const std::uint32_t leader = all.elect();
    const std::uint32_t follower = leader == 1 ? 2 : 1;
    kv::lease_grant_request grant;
    grant.ttl = 10;
    const kv::call_id granted = all[follower].begin(method::lease_grant, grant);
    all.settle();
    const std::int64_t lease = all[follower].log_of(granted).take<kv::lease_grant_response>()->id;
    const kv::call_id stream = all[follower].begin(method::lease_keep_alive, kv::empty_request{});
    for (int round = 0; round < 3; ++round) {
        all.run_for(8s);
        all[follower].send(stream, lease_of(lease));
        all.settle();
        CHECK(all[follower].log_of(stream).take<kv::lease_keep_alive_response>()->ttl == 10);
    }
    all.run_for(12s);
    all[follower].send(stream, lease_of(lease));
    all.settle();
    CHECK(all[follower].log_of(stream).take<kv::lease_keep_alive_response>()->ttl == 0);
}

} // namespace conclave::replica
