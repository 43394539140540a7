#include "server/ports/etcd/metrics_text.hpp"

#include "server/ports/etcd/plain_routes.hpp"
#include "server/system/prometheus/exposition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::etcd {

namespace {

using shown = etcd_metrics;

/// A metric with one sample.
template <class Value>
struct simple_metric {
    bytes_view name;
    bytes_view type;
    bytes_view help;
    Value shown::*value;
};

constexpr bytes_view gauge = "gauge";
constexpr bytes_view counter = "counter";

constexpr simple_metric<bool> flags[] = {
    {"etcd_server_has_leader", gauge, "1 if the server knows a leader", &shown::has_leader},
    {"etcd_server_is_leader", gauge, "1 if the server leads", &shown::is_leader},
    {"etcd_server_is_learner", gauge, "1 if the server has no vote", &shown::is_learner},
};

constexpr simple_metric<std::int64_t> numbers[] = {
    {"etcd_server_leader_changes_seen_total",
     counter,
     "Leader changes that the server has seen",
     &shown::leader_changes},
    {"etcd_server_proposals_committed_total",
     gauge,
     "Entries of the log that are committed",
     &shown::proposals_committed},
    {"etcd_server_proposals_applied_total",
     gauge,
     "Entries of the log that are applied",
     &shown::proposals_applied},
    {"etcd_server_proposals_pending",
     gauge,
     "Writes of this server's clients that are not applied yet",
     &shown::proposals_pending},
    {"etcd_server_proposals_failed_total",
     counter,
     "Writes of this server's clients that were given up",
     &shown::proposals_failed},
    {"etcd_server_slow_apply_total",
     counter,
     "Requests that took longer than the threshold for slow requests",
     &shown::slow_applies},
    {"etcd_server_health_success",
     counter,
     "Health checks that found the server healthy",
     &shown::healthy_checks},
    {"etcd_server_health_failures", counter, "Health checks that failed", &shown::unhealthy_checks},
    {"etcd_server_quota_backend_bytes",
     gauge,
     "Limit for the size of the keys with their history",
     &shown::quota_bytes},
    {"etcd_mvcc_db_total_size_in_bytes",
     gauge,
     "Size of all keys with their history",
     &shown::size_bytes},
    {"etcd_mvcc_db_total_size_in_use_in_bytes",
     gauge,
     "Size of all keys with their history",
     &shown::size_bytes},
    {"etcd_debugging_mvcc_db_total_size_in_bytes",
     gauge,
     "Older name of etcd_mvcc_db_total_size_in_bytes",
     &shown::size_bytes},
    {"etcd_debugging_mvcc_current_revision", gauge, "Revision of the store", &shown::revision},
    {"etcd_debugging_mvcc_compact_revision",
     gauge,
     "Revision up to which the history is compacted",
     &shown::compacted_revision},
    {"etcd_debugging_mvcc_keys_total", gauge, "Keys that exist", &shown::keys},
    {"etcd_mvcc_range_total", counter, "Range operations", &shown::ranges},
    {"etcd_mvcc_put_total", counter, "Put operations", &shown::puts},
    {"etcd_mvcc_delete_total", counter, "DeleteRange operations", &shown::deletes},
    {"etcd_mvcc_txn_total", counter, "Transactions", &shown::txns},
    {"etcd_debugging_mvcc_watch_stream_total", gauge, "Open watch streams", &shown::watch_streams},
    {"etcd_debugging_mvcc_watcher_total", gauge, "Watches", &shown::watchers},
    {"etcd_debugging_mvcc_slow_watcher_total",
     gauge,
     "Watches that are behind the newest revision",
     &shown::slow_watchers},
    {"etcd_debugging_mvcc_pending_events_total",
     gauge,
     "Events that wait in memory for slow watches",
     &shown::pending_events},
    {"etcd_debugging_lease_granted_total", counter, "Leases granted", &shown::leases_granted},
    {"etcd_debugging_lease_revoked_total", counter, "Leases revoked", &shown::leases_revoked},
    {"etcd_network_client_grpc_received_bytes_total",
     counter,
     "Bytes received from clients",
     &shown::received_bytes},
    {"etcd_network_client_grpc_sent_bytes_total",
     counter,
     "Bytes sent to clients",
     &shown::sent_bytes},
    {"process_resident_memory_bytes",
     gauge,
     "Resident memory of the process",
     &shown::resident_bytes},
    {"process_open_fds", gauge, "Open file descriptors", &shown::open_files},
};

constexpr simple_metric<double> times[] = {
    {"process_cpu_seconds_total", counter, "CPU time of the process", &shown::cpu_seconds},
    {"process_start_time_seconds",
     gauge,
     "Start of the process, in seconds since 1970",
     &shown::start_time_seconds},
};

bytes_view grpc_type_of(kv::method what) {
    if (kv::is_stream(what)) {
        return "bidi_stream";
    }
    return kv::is_answer_stream(what) ? "server_stream" : "unary";
}

constexpr std::array<bytes_view, grpc_code_count> code_names{
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated"};

using prometheus::exposition;

/// A metric whose value is its label.
void add_label(
    exposition& to, bytes_view name, bytes_view help, std::pair<bytes_view, bytes_view> label
) {
    to.head(name, gauge, help);
    to.sample(name, {label}, std::int64_t{1});
}

/// With etcd's buckets, from 1 ms to 8 s.
void add_histogram(
    exposition& to, bytes_view name, bytes_view help, const replica::latency_histogram* durations
) {
    if (durations == nullptr) {
        return;
    }
    std::array<std::chrono::microseconds, 14> bounds{};
    for (std::size_t index = 0; index < bounds.size(); ++index) {
        bounds[index] = std::chrono::milliseconds{std::int64_t{1} << index};
    }
    to.head(name, "histogram", help);
    to.histogram(name, {}, *durations, bounds);
}

/// `code`: empty if the metric has no such label.
void add_call(
    exposition& to, bytes_view name, bytes_view code, kv::method what, std::int64_t count
) {
    const kv::method_description called = kv::describe(what);
    to.sample(
        name,
        {{code.empty() ? "" : "grpc_code", code},
         {"grpc_method", called.name()},
         {"grpc_service", called.service()},
         {"grpc_type", grpc_type_of(what)}},
        count
    );
}

void add_calls(exposition& to, const std::vector<call_counts>& calls) {
    to.head("grpc_server_started_total", counter, "Calls that have begun");
    for (const call_counts& each : calls) {
        add_call(to, "grpc_server_started_total", {}, each.what, each.started);
    }
    to.head("grpc_server_handled_total", counter, "Calls that have ended, by their outcome");
    for (const call_counts& each : calls) {
        for (std::size_t code = 0; code < code_names.size(); ++code) {
            if (code == 0 || each.ended[code] != 0) {
                add_call(
                    to, "grpc_server_handled_total", code_names[code], each.what, each.ended[code]
                );
            }
        }
    }
}

} // namespace

bytes metrics_text(const etcd_metrics& from) {
    exposition made;
    add_label(
        made, "etcd_server_version", "Version of etcd's API", {"server_version", api_version}
    );
    add_label(made, "conclave_build_info", "Version of the server", {"version", from.version});
    const bytes id = fmt::format("{:x}", from.member_id);
    add_label(made, "etcd_server_id", "Id of the server among the members", {"server_id", id});
    for (const auto& each : flags) {
        made.single(each.name, each.type, each.help, std::int64_t{from.*each.value ? 1 : 0});
    }
    for (const auto& each : numbers) {
        made.single(each.name, each.type, each.help, from.*each.value);
    }
    for (const auto& each : times) {
        made.single(each.name, each.type, each.help, from.*each.value);
    }
    add_histogram(
        made, "etcd_disk_wal_fsync_duration_seconds", "Duration of syncs of the log", from.log_syncs
    );
    add_histogram(
        made,
        "etcd_disk_backend_commit_duration_seconds",
        "Duration of checkpoint writes",
        from.checkpoints
    );
    add_calls(made, from.calls);
    return made.take();
}

} // namespace conclave::etcd
