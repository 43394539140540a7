#include "server/daemon/etcd_metrics.hpp"

#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/replica/membership_text.hpp"
#include "server/ports/admin/metrics/health_metrics.hpp"
#include "server/ports/admin/metrics/process_info.hpp"
#include "server/ports/admin/metrics/scrub_metrics.hpp"
#include "server/ports/admin/metrics/upkeep_metrics.hpp"
#include "server/ports/etcd/metrics_text.hpp"
#include "server/version.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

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
        has_leader && ensemble.leader == ensemble.self && !from.is_witness
    );
    to.gauge("etcd_server_is_learner", "1 if the server has no vote", !ensemble.is_voter);
    // Each epoch has one leader. The current epoch would fall to 0 during an election. An import
    // or a restore skips epochs before the first leader.
    const std::uint32_t skipped_count = std::max(ensemble.began.first_epoch.value, 1U) - 1;
    to.counter(
        "etcd_server_leader_changes_seen_total",
        "Leader changes that the server has seen",
        from.server.status.last_applied.in_epoch().value - skipped_count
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
    to.counter(
        "etcd_server_read_indexes_failed_total",
        "Checks with a quorum before reads that failed",
        ensemble.counted.barriers_failed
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

/// The id of a member in hexadecimal, as `etcdctl member list` shows it.
bytes member_label(const core::server& server, server_id of) {
    const auto cluster = server.cluster();
    if (!cluster) {
        return fmt::format(
            "{:x}",
            replica::has_named_members(server.members().stable) ? server.etcd().number_of(of) : 0
        );
    }
    const zab::member* const known = server.members().find(of);
    const std::uint64_t number = etcd::cluster_number(*cluster);
    return fmt::format(
        "{:x}",
        known != nullptr ? etcd::member_number(number, *known) : etcd::member_number(number, of)
    );
}

/// Another member, as this server sees it.
struct labelled_peer {
    bytes id;
    admin::link_facts link;
    zab::round_trips heartbeat_times; ///< empty unless this server has led
};

/// Members have no ids until the cluster has one.
std::vector<labelled_peer> peers_of(const admin::measured_facts& from, const core::server& server) {
    const replica::ensemble_status& ensemble = from.ensemble;
    std::vector<labelled_peer> peers;
    for (const admin::link_facts& each : from.links) {
        const auto member =
            std::ranges::find(ensemble.members, each.id, &replica::member_status::id);
        if (member != ensemble.members.end() && server.cluster()) {
            const auto times = ensemble.heartbeat_times.find(each.id);
            peers.push_back(
                {member_label(server, each.id),
                 each,
                 times == ensemble.heartbeat_times.end() ? zab::round_trips{} : times->second}
            );
        }
    }
    return peers;
}

void add_peer_links(exposition& to, const std::vector<labelled_peer>& peers, bytes_view own_id) {
    using admin::link_facts;
    const auto add = [&](bytes_view name, bytes_view help, bytes_view label, auto link_facts::*count
                     ) {
        to.head(name, "counter", help);
        for (const labelled_peer& each : peers) {
            to.sample(name, {{label, each.id}}, each.link.*count);
        }
    };
    add("etcd_network_peer_sent_bytes_total", "Bytes sent to a member", "To", &link_facts::sent_size
    );
    add("etcd_network_peer_received_bytes_total",
        "Bytes received from a member",
        "From",
        &link_facts::received_size);
    add("etcd_network_peer_sent_failures_total",
        "Failed attempts to connect to a member, and lost connections",
        "To",
        &link_facts::failure_count);
    to.head("etcd_network_active_peers", "gauge", "1 if a member is connected");
    for (const labelled_peer& each : peers) {
        to.sample(
            "etcd_network_active_peers", {{"Local", own_id}, {"Remote", each.id}}, each.link.is_up
        );
    }
}

void add_round_trips(exposition& to, const std::vector<labelled_peer>& peers) {
    constexpr bytes_view name = "etcd_network_peer_round_trip_time_seconds";
    std::array<std::chrono::microseconds, zab::round_trips::bound_count> bounds{};
    for (std::size_t index = 0; index < bounds.size(); ++index) {
        bounds[index] = zab::round_trips::bound(index);
    }
    to.head(name, "histogram", "Time until a member answers a heartbeat of this leader");
    for (const labelled_peer& each : peers) {
        const zab::round_trips& times = each.heartbeat_times;
        to.histogram(name, {{"To", each.id}}, bounds, times.counts, times.sum);
    }
}

void add_keys(exposition& to, const admin::measured_facts& from, const kv::watch_streams& watches) {
    const admin::key_facts& keys = from.keys;
    // The newest changes are in the log, and not yet in the file.
    const std::int64_t used_size = etcd::shown_size(keys.stored_size);
    const std::int64_t file_size = std::max(static_cast<std::int64_t>(from.sizes.data), used_size);
    to.gauge(
        "etcd_server_quota_backend_bytes",
        "Limit for the size of the keys with their history",
        keys.quota
    );
    to.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the database file", file_size);
    to.gauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes", "Size of all keys with their history", used_size
    );
    to.gauge(
        "etcd_debugging_mvcc_db_total_size_in_bytes",
        "Older name of etcd_mvcc_db_total_size_in_bytes",
        file_size
    );
    to.gauge("etcd_debugging_mvcc_current_revision", "Revision of the store", keys.revision);
    to.gauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision up to which the history is compacted",
        keys.compacted
    );
    to.counter(
        "etcd_debugging_server_lease_expired_total", "Leases that expired", keys.expired_lease_count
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
    to.gauge(
        "process_max_fds", "Limit for open file descriptors", process.open_descriptor_count_max
    );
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
    const bytes id = member_label(server, measured.ensemble.self);
    const std::vector<labelled_peer> peers = peers_of(measured, server);
    exposition made;
    add_label(
        made, "etcd_server_version", "Version of etcd's API", {"server_version", port.web().version}
    );
    const bytes_view version = port.web().version;
    add_label(
        made,
        "etcd_cluster_version",
        "Major and minor version of etcd's API",
        {"cluster_version", version.substr(0, version.rfind('.'))}
    );
    add_label(made, "conclave_build_info", "Version of the server", {"version", program_version});
    add_label(made, "etcd_server_id", "Id of the server among the members", {"server_id", id});
    add_ensemble(made, measured);
    add_peer_links(made, peers, id);
    add_round_trips(made, peers);
    if (!measured.is_witness) { // its tables are empty, but the data is not
        add_keys(made, measured, server.etcd().key_watches());
    }
    admin::add_health_metrics(made, measured.health);
    admin::add_scrub_metrics(made, measured);
    admin::add_upkeep_metrics(made, measured);
    add_operations(made, measured.server.counters);
    add_port(made, port);
    add_process(made, now.wall_ms - measured.server.status.uptime_ms);
    return made.take();
}

} // namespace conclave
