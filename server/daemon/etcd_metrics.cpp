#include "server/daemon/etcd_metrics.hpp"

#include "server/core/etcd/service/member_numbers.hpp"
#include "server/ports/admin/metrics/process_info.hpp"
#include "server/version.hpp"

#include <algorithm>

namespace conclave {

namespace {

const replica::latency_histogram*
find_durations(const admin::measured_facts& measured, bytes_view name) {
    const auto found = std::ranges::find(measured.summaries, name, &admin::summary::name);
    return found == measured.summaries.end() || !found->times ? nullptr : &*found->times;
}

/// Writes that could not be done, or whose outcome is not known.
std::int64_t failed_writes(const std::vector<etcd::call_counts>& calls) {
    std::int64_t count = 0;
    for (const etcd::call_counts& each : calls) {
        count += kv::is_write(each.what)
                     ? each.ended.at(static_cast<std::size_t>(kv::grpc_code::unavailable))
                     : 0;
    }
    return count;
}

void add_ensemble(etcd::etcd_metrics& to, const admin::measured_facts& from) {
    const replica::ensemble_status& ensemble = from.ensemble;
    to.has_leader = ensemble.leader != server_id{};
    to.is_leader = to.has_leader && ensemble.leader == ensemble.self;
    to.is_learner = !ensemble.is_voter;
    to.leader_changes = ensemble.current_epoch.value; // each epoch has one leader
    to.proposals_committed = from.server.counters.commits;
    to.proposals_applied = from.server.counters.commits;
    to.proposals_pending = static_cast<std::int64_t>(ensemble.in_flight_count);
    to.slow_applies = static_cast<std::int64_t>(from.talk.slow_count);
    to.log_syncs = find_durations(from, "fsynctime");
    to.checkpoints = find_durations(from, "snapshottime");
}

void add_keys(etcd::etcd_metrics& to, const core::server& from) {
    const kv::state& keys = from.etcd().keys();
    to.size_bytes = keys.stored_size();
    to.revision = keys.revision();
    to.compacted_revision = keys.compacted();
    to.keys = keys.key_count();
    const kv::watch_streams& watches = from.etcd().key_watches();
    to.watch_streams = static_cast<std::int64_t>(watches.stream_count());
    to.watchers = static_cast<std::int64_t>(watches.watch_count());
    to.slow_watchers = static_cast<std::int64_t>(watches.behind_count());
}

void add_calls(etcd::etcd_metrics& to, const core::counters& from) {
    const auto count_of = [&](kv::method which) {
        return from.calls.at(static_cast<std::size_t>(which));
    };
    to.ranges = count_of(kv::method::range);
    to.puts = count_of(kv::method::put);
    to.deletes = count_of(kv::method::delete_range);
    to.txns = count_of(kv::method::txn);
    to.leases_granted = count_of(kv::method::lease_grant);
    to.leases_revoked = count_of(kv::method::lease_revoke);
}

void add_port(etcd::etcd_metrics& to, const etcd::endpoint& from) {
    const etcd::web_settings& counted = from.web();
    to.healthy_checks = static_cast<std::int64_t>(counted.health->good.load());
    to.unhealthy_checks = static_cast<std::int64_t>(counted.health->bad.load());
    to.received_bytes = static_cast<std::int64_t>(from.traffic().received_size.load());
    to.sent_bytes = static_cast<std::int64_t>(from.traffic().sent_size.load());
    to.calls = counted.calls->read();
    to.proposals_failed = failed_writes(to.calls);
}

void add_process(etcd::etcd_metrics& to) {
    const admin::process_facts process = admin::read_process_facts();
    to.resident_bytes = static_cast<std::int64_t>(process.memory_resident);
    to.open_files = process.open_descriptor_count;
    to.cpu_seconds = process.cpu_seconds;
}

} // namespace

etcd::etcd_metrics gather_etcd_metrics(
    const admin::measured_facts& measured,
    const core::server& server,
    const etcd::endpoint& port,
    replica::instant now
) {
    etcd::etcd_metrics made;
    made.version = program_version;
    if (const auto cluster = server.cluster()) {
        made.member_id =
            etcd::member_number(etcd::cluster_number(*cluster), measured.ensemble.self);
    }
    add_ensemble(made, measured);
    add_keys(made, server);
    add_calls(made, measured.server.counters);
    add_port(made, port);
    add_process(made);
    constexpr double ms_per_second = 1000;
    const std::int64_t started_ms = now.wall_ms - measured.server.status.uptime_ms;
    made.start_time_seconds = static_cast<double>(started_ms) / ms_per_second;
    return made;
}

} // namespace conclave
