/// Gathers what the page /metrics of the port for etcd clients shows.
#pragma once

#include "server/ports/admin/view/server_view.hpp"
#include "server/ports/etcd/endpoint.hpp"
#include "server/ports/etcd/metrics_text.hpp"

namespace conclave {

/// `measured` has what the metrics of both protocols share; it must outlive the result. Core
/// thread.
[[nodiscard]] etcd::etcd_metrics gather_etcd_metrics(
    const admin::measured_facts& measured,
    const core::server& server,
    const etcd::endpoint& port,
    replica::instant now
);

} // namespace conclave
