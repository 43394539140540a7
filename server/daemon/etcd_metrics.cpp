#include "server/daemon/etcd_metrics.hpp"

#include "server/core/etcd/service/member_numbers.hpp"
#include "server/ports/admin/metrics/process_info.hpp"
#include "server/ports/etcd/metrics_text.hpp"
#include "server/version.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave {

namespace {

using prometheus::exposition;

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

/// Writes a metric whose value is its label.
void add_label(
    exposition& to, bytes_view name, bytes_view help, std::pair<bytes_view, bytes_view> label
) {
    to.head(name, "gauge", help);
    to.sample(name, {label}, 1);
}

void add_ensemble(exposition& to, const admin::measured_facts& from) {
    const replica::ensemble_status& ensemble = from.ensemble;
    const bool has_leader = ensemble.leader != server_id{};
    const std::int64_t commits = from.server.counters.commits;
    to.gauge("etcd_server_has_leader", "1 if the server knows a leader", has_leader);
    to.gauge(
        "etcd_server_is_leader",
        "1 if the server leads",
        has_leader && ensemble.leader == ensemble.self
    );
    to.gauge("etcd_server_is_learner", "1 if the server has no vote", !ensemble.is_voter);
    // Each epoch has one leader.
    to.counter(
        "etcd_server_leader_changes_seen_total",
        "Leader changes that the server has seen",
        ensemble.current_epoch.value
    );
    to.gauge(
        "etcd_server_proposals_committed_total", "Entries of the log that are committed", commits
    );
    to.gauge("etcd_server_proposals_applied_total", "Entries of the log that are applied", commits);
    to.gauge(
        "etcd_server_proposals_pending",
        "Writes of this server's clients that are not applied yet",
        ensemble.in_flight_count
    );
    to.counter(
        "etcd_server_slow_apply_total",
        "Requests that took longer than the threshold for slow requests",
        from.talk.slow_count
    );
    etcd::add_durations(
        to,
        "etcd_disk_wal_fsync_duration_seconds",
        "Duration of syncs of the log",
        find_durations(from, "fsynctime")
    );
    etcd::add_durations(
        to,
        "etcd_disk_backend_commit_duration_seconds",
        "Duration of checkpoint writes",
        find_durations(from, "snapshottime")
    );
}

void add_keys(exposition& to, const admin::key_facts& keys, const kv::watch_streams& watches) {
    const std::int64_t size = etcd::shown_size(keys.stored_size);
    to.gauge(
        "etcd_server_quota_backend_bytes",
        "Limit for the size of the keys with their history",
        keys.quota
    );
    to.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of all keys with their history", size);
    to.gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes", "Size of all keys with their history", size
    );
    to.gauge(
        "etcd_debugging_mvcc_db_total_size_in_bytes",
        "Older name of etcd_mvcc_db_total_size_in_bytes",
        size
    );
    to.gauge("etcd_debugging_mvcc_current_revision", "Revision of the store", keys.revision);
    to.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision up to which the history is compacted",
        keys.compacted
    );
    to.gauge("etcd_debugging_mvcc_keys_total", "Keys that exist", keys.key_count);
    to.gauge(
        "etcd_debugging_mvcc_watch_stream_total", "Open watch streams", watches.stream_count()
    );
    to.gauge("etcd_debugging_mvcc_watcher_total", "Watches", watches.watch_count());
    to.gauge(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Watches that are behind the newest revision",
        watches.behind_count()
    );
    // That is none: watches that are behind read them from the history.
    to.gauge(
        "etcd_debugging_mvcc_pending_events_total", "Events that wait in memory for slow watches", 0
    );
}

void add_operations(exposition& to, const core::counters& from) {
    const auto count_of = [&](kv::method which) {
        return from.calls.at(static_cast<std::size_t>(which));
    };
    to.counter("etcd_mvcc_range_total", "Range operations", count_of(kv::method::range));
    to.counter("etcd_mvcc_put_total", "Put operations", count_of(kv::method::put));
    to.counter(
        "etcd_mvcc_delete_total", "DeleteRange operations", count_of(kv::method::delete_range)
    );
    to.counter("etcd_mvcc_txn_total", "Transactions", count_of(kv::method::txn));
    to.counter(
        "etcd_debugging_lease_granted_total", "Leases granted", count_of(kv::method::lease_grant)
    );
    to.counter(
        "etcd_debugging_lease_revoked_total", "Leases revoked", count_of(kv::method::lease_revoke)
    );
}

void add_port(exposition& to, const etcd::endpoint& from) {
    const etcd::web_settings& counted = from.web();
    const std::vector<etcd::call_counts> calls = counted.calls->read();
    to.counter(
        "etcd_server_proposals_failed_total",
        "Writes of this server's clients that were given up",
        failed_writes(calls)
    );
    to.counter(
        "etcd_server_health_success",
        "Health checks that found the server healthy",
        counted.health->good.load()
    );
    to.counter(
        "etcd_server_health_failures", "Health checks that failed", counted.health->bad.load()
    );
    to.counter(
        "etcd_network_client_grpc_received_bytes_total",
        "Bytes received from clients",
        from.traffic().received_size.load()
    );
    to.counter(
        "etcd_network_client_grpc_sent_bytes_total",
        "Bytes sent to clients",
        from.traffic().sent_size.load()
    );
    etcd::add_calls(to, calls);
}

void add_process(exposition& to, std::int64_t started_ms) {
    constexpr double ms_per_second = 1000;
    const admin::process_facts process = admin::read_process_facts();
    to.gauge(
        "process_resident_memory_bytes", "Resident memory of the process", process.memory_resident
    );
    to.gauge("process_open_fds", "Open file descriptors", process.open_descriptor_count);
    to.counter("process_cpu_seconds_total", "CPU time of the process", process.cpu_seconds);
    to.gauge(
        "process_start_time_seconds",
        "Start of the process, in seconds since 1970",
        static_cast<double>(started_ms) / ms_per_second
    );
}

} // namespace

bytes etcd_metrics_text(
    const admin::measured_facts& measured,
    const core::server& server,
    const etcd::endpoint& port,
    replica::instant now
) {
    const auto cluster = server.cluster();
    const bytes id = fmt::format(
        "{:x}",
        cluster ? etcd::member_number(etcd::cluster_number(*cluster), measured.ensemble.self) : 0
    );
    exposition made;
    add_label(
        made, "etcd_server_version", "Version of etcd's API", {"server_version", port.web().version}
    );
    add_label(made, "conclave_build_info", "Version of the server", {"version", program_version});
    add_label(made, "etcd_server_id", "Id of the server among the members", {"server_id", id});
    add_ensemble(made, measured);
    add_keys(made, measured.keys, server.etcd().key_watches());
    add_operations(made, measured.server.counters);
    add_port(made, port);
    add_process(made, now.wall_ms - measured.server.status.uptime_ms);
    return made.take();
}

} // namespace conclave
