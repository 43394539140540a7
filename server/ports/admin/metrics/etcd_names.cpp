#include "server/ports/admin/metrics/etcd_names.hpp"

#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/replica/membership_text.hpp"
#include "server/ports/admin/metrics/health_metrics.hpp"
#include "server/ports/admin/metrics/process_info.hpp"
#include "server/ports/admin/metrics/scrub_metrics.hpp"
#include "server/ports/admin/view/server_view.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace conclave::admin {

namespace {

using prometheus::exposition;

void add_leader_and_log(exposition& to, const measured_facts& from, zxid applied) {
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
        applied.in_epoch().value - skipped_count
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
}

/// The id of a member in hexadecimal, as `etcdctl member list` shows it.
bytes member_label(const server_view& view, server_id of) {
    const core::server& server = view.server();
    if (!view.tenant().empty()) {
        return fmt::format("{:x}", view.etcd().number_of(of));
    }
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
    link_facts link;
    zab::round_trips heartbeat_times; ///< empty unless this server has led
};

/// Members have no ids until the cluster has one.
std::vector<labelled_peer> peers_of(const measured_facts& from, const server_view& view) {
    const core::server& server = view.server();
    const replica::ensemble_status& ensemble = from.ensemble;
    std::vector<labelled_peer> peers;
    for (const link_facts& each : from.links) {
        const auto member =
            std::ranges::find(ensemble.members, each.id, &replica::member_status::id);
        if (member != ensemble.members.end() && server.cluster()) {
            const auto times = ensemble.heartbeat_times.find(each.id);
            peers.push_back(
                {member_label(view, each.id),
                 each,
                 times == ensemble.heartbeat_times.end() ? zab::round_trips{} : times->second}
            );
        }
    }
    return peers;
}

void add_peer_links(exposition& to, const std::vector<labelled_peer>& peers, bytes_view own_id) {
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

void add_keys(exposition& to, const measured_facts& from, const kv::watch_streams& watches) {
    const key_facts& keys = from.keys;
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

void add_process_as_etcd(exposition& to, std::int64_t started_ms) {
    constexpr double ms_per_second = 1000;
    const process_facts process = read_process_facts();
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

void add_etcd_disk_times(exposition& to, const std::vector<summary>& summaries) {
    std::array<std::chrono::microseconds, 14> bounds{};
    for (std::size_t index = 0; index < bounds.size(); ++index) {
        bounds[index] = std::chrono::milliseconds{std::int64_t{1} << index};
    }
    const auto add = [&](bytes_view summary_name, bytes_view name, bytes_view help) {
        const auto found = std::ranges::find(summaries, summary_name, &summary::name);
        if (found != summaries.end() && found->times) {
            to.head(name, "histogram", help);
            to.histogram(name, {}, *found->times, bounds);
        }
    };
    add("fsynctime", "etcd_disk_wal_fsync_duration_seconds", "Duration of syncs of the log");
    add("snapshottime", "etcd_disk_backend_commit_duration_seconds", "Duration of checkpoint writes"
    );
}

void add_etcd_names(exposition& to, const measured_facts& from, const server_view& view) {
    const bytes id = member_label(view, from.ensemble.self);
    const std::vector<labelled_peer> peers = peers_of(from, view);
    to.label("etcd_server_id", "Id of the server among the members", {"server_id", id});
    add_leader_and_log(to, from, view.server().last_applied());
    add_etcd_disk_times(to, from.summaries);
    add_peer_links(to, peers, id);
    add_round_trips(to, peers);
    if (!from.is_witness) { // its tables are empty, but the data is not
        add_keys(to, from, view.etcd().key_watches());
    }
    add_health_metrics(to, from.health);
    add_scrub_metrics(to, from);
    add_operations(to, from.server.counters);
    add_process_as_etcd(to, from.wall_ms - from.server.status.uptime_ms);
}

} // namespace conclave::admin
