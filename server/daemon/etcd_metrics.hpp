/// Writes the page /metrics of the port for etcd clients. It has etcd's names, so that its
/// dashboards and alerts work.
#pragma once

#include "server/ports/admin/view/server_view.hpp"
#include "server/ports/etcd/endpoint.hpp"

namespace conclave {

/// `measured` has what the metrics of both protocols share. Core thread.
[[nodiscard]] bytes etcd_metrics_text(
    const admin::measured_facts& measured,
    const core::server& server,
    const etcd::endpoint& port,
    replica::instant now
);

} // namespace conclave
