/// The page /metrics: measurements under etcd's names, so that its dashboards and alerts work.
#pragma once

#include "server/core/replica/latency_histogram.hpp"
#include "server/ports/etcd/call_statistics.hpp"

#include <conclave/types.hpp>

#include <vector>

namespace conclave::etcd {

/// The contents of the page. To be filled on the core thread; the defaults are those of a server
/// that has done nothing. Totals count from its start.
struct etcd_metrics {
    std::uint64_t member_id = 0;
    bytes version; ///< of this program

    bool has_leader = false;
    bool is_leader = false;
    bool is_learner = false;
    std::int64_t leader_changes = 0;
    std::int64_t proposals_committed = 0; ///< the newest committed entry, and so on
    std::int64_t proposals_applied = 0;
    std::int64_t proposals_pending = 0;
    std::int64_t proposals_failed = 0;
    std::int64_t slow_applies = 0;
    std::int64_t healthy_checks = 0; ///< answers to /health, by outcome
    std::int64_t unhealthy_checks = 0;

    std::int64_t quota_bytes = 0;
    std::int64_t size_bytes = 0; ///< of all keys with their history
    std::int64_t revision = 0;
    std::int64_t compacted_revision = 0;
    std::int64_t keys = 0;
    std::int64_t ranges = 0;
    std::int64_t puts = 0;
    std::int64_t deletes = 0;
    std::int64_t txns = 0;

    std::int64_t watch_streams = 0;
    std::int64_t watchers = 0;
    std::int64_t slow_watchers = 0;
    std::int64_t pending_events = 0; ///< none: watches that are behind read them from the history
    std::int64_t leases_granted = 0;
    std::int64_t leases_revoked = 0;

    std::int64_t received_bytes = 0; ///< from etcd clients
    std::int64_t sent_bytes = 0;
    std::vector<call_counts> calls;

    /// Durations of disk operations; null: not measured.
    const replica::latency_histogram* log_syncs = nullptr;
    const replica::latency_histogram* checkpoints = nullptr;

    std::int64_t resident_bytes = 0;
    std::int64_t open_files = 0;
    double cpu_seconds = 0;
    double start_time_seconds = 0; ///< since 1970
};

/// In the text format of Prometheus, version 0.0.4.
[[nodiscard]] bytes metrics_text(const etcd_metrics& from);

} // namespace conclave::etcd
