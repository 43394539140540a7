/// Writes the metrics for which etcd has labels and buckets of its own.
#pragma once

#include "server/ports/etcd/call_statistics.hpp"
#include "server/system/prometheus/exposition.hpp"

#include <vector>

namespace conclave::etcd {

/// Writes a histogram with etcd's buckets, from 1 ms to 8 s; nothing if `durations` is null.
void add_durations(
    prometheus::exposition& to,
    bytes_view name,
    bytes_view help,
    const replica::latency_histogram* durations
);

/// Writes the metrics of a gRPC server.
void add_calls(prometheus::exposition& to, std::vector<call_counts> calls);

} // namespace conclave::etcd
