#include "server/ports/etcd/metrics_text.hpp"

#include "server/ports/etcd/plain_routes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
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

class page {
public:
    void head(bytes_view name, bytes_view type, bytes_view help) {
        fmt::format_to(out_, "# HELP {0} {2}\n# TYPE {0} {1}\n", name, type, help);
    }

    template <class Metrics>
    void add(const Metrics& metrics, const etcd_metrics& from) {
        for (const auto& each : metrics) {
            head(each.name, each.type, each.help);
            fmt::format_to(out_, "{} {:d}\n", each.name, from.*each.value);
        }
    }

    void add_times(const etcd_metrics& from) {
        for (const auto& each : times) {
            head(each.name, each.type, each.help);
            fmt::format_to(out_, "{} {}\n", each.name, from.*each.value);
        }
    }

    /// A metric whose value is its label.
    void add_label(bytes_view name, bytes_view help, bytes_view label, bytes_view value) {
        head(name, gauge, help);
        fmt::format_to(out_, "{}{{{}=\"{}\"}} 1\n", name, label, value);
    }

    /// With etcd's buckets, from 1 ms to 8 s.
    void
    add_histogram(bytes_view name, bytes_view help, const replica::latency_histogram* durations) {
        constexpr int bucket_count = 14;
        if (durations == nullptr) {
            return;
        }
        head(name, "histogram", help);
        for (int index = 0; index < bucket_count; ++index) {
            const std::chrono::milliseconds bound{std::int64_t{1} << index};
            fmt::format_to(
                out_,
                "{}_bucket{{le=\"{}\"}} {}\n",
                name,
                std::chrono::duration<double>{bound}.count(),
                durations->count_within(bound)
            );
        }
        fmt::format_to(out_, "{}_bucket{{le=\"+Inf\"}} {}\n", name, durations->count());
        const std::chrono::duration<double> sum = durations->sum();
        fmt::format_to(out_, "{0}_sum {1}\n{0}_count {2}\n", name, sum.count(), durations->count());
    }

    void add_calls(const std::vector<call_counts>& calls) {
        head("grpc_server_started_total", counter, "Calls that have begun");
        for (const call_counts& each : calls) {
            add_call("grpc_server_started_total", "", each.what, each.started);
        }
        head("grpc_server_handled_total", counter, "Calls that have ended, by their outcome");
        for (const call_counts& each : calls) {
            for (std::size_t code = 0; code < code_names.size(); ++code) {
                if (code == 0 || each.ended[code] != 0) {
                    const bytes label = fmt::format("grpc_code=\"{}\",", code_names[code]);
                    add_call("grpc_server_handled_total", label, each.what, each.ended[code]);
                }
            }
        }
    }

    [[nodiscard]] bytes take() { return std::move(text_); }

private:
    void add_call(bytes_view name, bytes_view label, kv::method what, std::int64_t count) {
        const kv::method_description called = kv::describe(what);
        fmt::format_to(
            out_,
            "{}{{{}grpc_method=\"{}\",grpc_service=\"{}\",grpc_type=\"{}\"}} {}\n",
            name,
            label,
            called.name(),
            called.service(),
            grpc_type_of(what),
            count
        );
    }

    bytes text_;
    std::back_insert_iterator<bytes> out_{text_};
};

} // namespace

bytes metrics_text(const etcd_metrics& from) {
    page made;
    made.add_label("etcd_server_version", "Version of etcd's API", "server_version", api_version);
    made.add_label("conclave_build_info", "Version of the server", "version", from.version);
    made.add_label(
        "etcd_server_id",
        "Id of the server among the members",
        "server_id",
        fmt::format("{:x}", from.member_id)
    );
    made.add(flags, from);
    made.add(numbers, from);
    made.add_times(from);
    made.add_histogram(
        "etcd_disk_wal_fsync_duration_seconds", "Duration of syncs of the log", from.log_syncs
    );
    made.add_histogram(
        "etcd_disk_backend_commit_duration_seconds",
        "Duration of checkpoint writes",
        from.checkpoints
    );
    made.add_calls(from.calls);
    return made.take();
}

} // namespace conclave::etcd
