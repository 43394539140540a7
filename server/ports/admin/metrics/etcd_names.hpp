/// The metrics of a server under etcd's names, for the etcd client port.
#pragma once

#include "server/core/server.hpp"
#include "server/ports/admin/facts/facts.hpp"
#include "server/system/prometheus/exposition.hpp"

namespace conclave::admin {

class server_view;

/// A part of `add_etcd_names`. etcd's buckets reach from 1 ms to 8 s.
void add_etcd_disk_times(prometheus::exposition& to, const std::vector<summary>& summaries);

/// Core thread only.
void add_etcd_names(
    prometheus::exposition& to, const measured_facts& from, const server_view& view
);

} // namespace conclave::admin
