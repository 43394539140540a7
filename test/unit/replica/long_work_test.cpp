/// Deletions and compactions that change more rows than may be unsaved.
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "test/support/replica_driver.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace conclave::replica {

namespace {

/// A standalone server with a thousand keys on one lease, each written twice. All are saved.
struct filled_server {
    static constexpr std::size_t backlog_max = 20'000;
    static constexpr std::int64_t lease = 7;

    explicit filled_server(const core::settings& configured = small_limits())
        : server(disk, configured) {
        kv::lease_grant_request grant;
        grant.ttl = 1000;
        grant.id = lease;
        server.ask<kv::lease_grant_response>(kv::method::lease_grant, grant);
        write_all_keys();
        write_all_keys();
        server.server().request_checkpoint(server.now());
        server.settle();
    }

    void write_all_keys() {
        for (int number = 0; number < 1000; ++number) {
            const bytes key = fmt::format("key-{}", number);
            kv::put_request put;
            put.key = key;
            put.lease = lease;
            server.ask<kv::put_response>(kv::method::put, put);
        }
    }

    static core::settings small_limits() {
        core::settings made;
        made.flow.dirty_backlog_max = backlog_max;
        made.keys.steps_at_once = 5;
        return made;
    }

    /// Begins a call of that method that concerns all keys.
    kv::call_id begin_long_work(kv::method what) {
        if (what == kv::method::lease_revoke) {
            kv::lease_request revocation;
            revocation.id = lease;
            return server.begin(what, revocation);
        }
        if (what == kv::method::compact) {
            kv::compaction_request compaction;
            compaction.revision = server.server().etcd().keys().revision();
            compaction.physical = true;
            return server.begin(what, compaction);
        }
        kv::delete_range_request deletion;
        deletion.key = "key-";
        deletion.range_end = "key.";
        return server.begin(what, deletion);
    }

    [[nodiscard]] std::size_t unsaved_size() {
        return server.server().current_ensemble_status().unsaved_size;
    }

    test::replica_disk disk;
    test::replica_driver server;
};

kv::method any_long_work() {
    return GENERATE(kv::method::delete_range, kv::method::lease_revoke, kv::method::compact);
}

} // namespace

TEST_CASE("long work: it ends without further input and is saved", "[replica][checkpoint]") {
    filled_server filled;
    const std::int64_t checkpoints_before = filled.server.server().statistics().checkpoints;

    const kv::call_id call = filled.begin_long_work(any_long_work());
    filled.server.settle();

    CHECK(filled.server.log_of(call).end == kv::error::none);
    CHECK(filled.server.server().statistics().checkpoints > checkpoints_before + 1);
    CHECK(filled.unsaved_size() < filled_server::backlog_max);
    CHECK(filled.server.server().etcd().wants_calls());
}

TEST_CASE("long work: after a crash a standalone server ends it before it serves", "[replica]") {
    filled_server filled;
    filled.server.hold_checkpoints = true;
    filled.begin_long_work(GENERATE(kv::method::delete_range, kv::method::lease_revoke));
    filled.server.deliver();
    filled.server.persist(); // no later record says that it is committed

    const instant now = filled.server.now();
    core::server restarted{filled_server::small_limits(), filled.disk.tables};
    for (const zab::log_record& record : filled.disk.log) {
        REQUIRE(restarted.recover(record));
    }
    REQUIRE(restarted.etcd().keys().key_count() == 1000);
    restarted.start(now);
    for (int round = 0; !restarted.is_serving(); ++round) {
        REQUIRE(round < 10);
        core::outputs out;
        restarted.take_outputs(out, now);
        if (out.records.empty()) {
            restarted.on_idle(now);
        } else {
            restarted.on_persisted(out.operation, now);
        }
    }

    CHECK(restarted.etcd().keys().key_count() == 0);
}

TEST_CASE("long work: it waits for a slow checkpoint and clients do not", "[replica][checkpoint]") {
    filled_server filled;
    filled.server.hold_checkpoints = true;

    const kv::call_id call = filled.begin_long_work(any_long_work());
    filled.server.settle();

    CHECK_FALSE(filled.server.log_of(call).end);
    CHECK(filled.unsaved_size() < filled_server::backlog_max);
    CHECK(filled.server.server().etcd().wants_calls());
    CHECK(filled.server.server().zookeeper().wants_input(filled.server.open()));

    filled.server.hold_checkpoints = false;
    filled.server.settle();
    CHECK(filled.server.log_of(call).end == kv::error::none);
}

TEST_CASE(
    "long work: a compaction changes few pages for each checkpoint", "[replica][checkpoint]"
) {
    core::settings configured;
    configured.flow.swept_page_size_max = 25'000; // a tenth of this history
    filled_server filled{configured};
    const kv::state& keys = filled.server.server().etcd().keys();
    filled.server.hold_checkpoints = true;

    const kv::call_id call = filled.begin_long_work(kv::method::compact);
    filled.server.settle();
    CHECK(keys.has_to_sweep());
    CHECK(keys.swept_page_size() < 60'000);

    filled.server.hold_checkpoints = false;
    filled.server.settle();
    CHECK(filled.server.log_of(call).end == kv::error::none);
}

TEST_CASE("long work: Compact and Defragment do not wait for later compactions", "[replica]") {
    core::settings configured;
    configured.flow.swept_page_size_max = 25'000;
    filled_server filled{configured};
    const kv::state& keys = filled.server.server().etcd().keys();
    filled.server.hold_checkpoints = true;
    const std::int64_t revision = keys.revision();
    kv::call_id call = filled.begin_long_work(kv::method::compact);
    filled.server.settle();
    if (GENERATE(false, true)) {
        call = filled.server.begin(kv::method::defragment, kv::empty_request{});
    }
    filled.server.complete_checkpoint(true);
    filled.write_all_keys();
    const kv::call_id later = filled.begin_long_work(kv::method::compact);
    filled.server.settle();
    REQUIRE(keys.has_to_sweep_for(revision));

    while (!filled.server.log_of(call).end) {
        filled.server.complete_checkpoint(true);
        filled.server.settle();
    }

    CHECK(filled.server.log_of(call).end == kv::error::none);
    CHECK_FALSE(keys.has_to_sweep_for(revision));
    CHECK_FALSE(filled.server.log_of(later).end);
}

TEST_CASE(
    "checkpoints: after a failure a reader waits and a stop does not", "[replica][checkpoint]"
) {
    filled_server filled{core::settings{}};
    test::replica_driver& driver = filled.server;
    const auto begins_on_request = [&] {
        driver.server().request_checkpoint(driver.now());
        driver.settle();
        return driver.has_checkpoint();
    };
    driver.hold_checkpoints = true;
    filled.write_all_keys();
    REQUIRE(begins_on_request());
    driver.complete_checkpoint(false);

    CHECK_FALSE(begins_on_request());
    driver.server().begin_stop(driver.now());
    CHECK(begins_on_request());
}

TEST_CASE("long work: it continues after a checkpoint has failed", "[replica][checkpoint]") {
    filled_server filled;
    filled.server.hold_checkpoints = true;
    const kv::call_id call = filled.begin_long_work(any_long_work());
    filled.server.settle();

    filled.server.complete_checkpoint(false);
    filled.server.hold_checkpoints = false;
    filled.server.advance(std::chrono::milliseconds{100});

    CHECK(filled.server.log_of(call).end == kv::error::none);
}

TEST_CASE(
    "long work: checkpoints that keep failing bound it and are reported", "[replica][stall]"
) {
    filled_server filled;
    filled.server.hold_checkpoints = true;
    filled.begin_long_work(kv::method::delete_range);
    filled.server.advance(std::chrono::seconds{11});
    const auto report = [&] {
        return filled.server.server().current_status(filled.server.now()).input_stall;
    };
    CHECK(report().empty()); // the first one is only slow

    filled.server.complete_checkpoint(false);
    const std::size_t size_at_first_failure = filled.unsaved_size();
    for (int attempt = 0; attempt < 6; ++attempt) {
        filled.server.advance(std::chrono::seconds{4});
        filled.server.complete_checkpoint(false);
    }

    CHECK(filled.unsaved_size() < size_at_first_failure + 1000);
    CHECK_THAT(report(), Catch::Contains("for a checkpoint"));
}

} // namespace conclave::replica
