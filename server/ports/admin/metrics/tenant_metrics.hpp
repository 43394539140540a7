/// The metrics of tenants other than `default`.
#pragma once

#include "server/core/tenants/usage.hpp"
#include "server/system/prometheus/exposition.hpp"

#include <span>

namespace conclave::admin {

class server_view;

/// Writes nothing if there are no tenants.
void add_tenant_metrics(prometheus::exposition& out, std::span<const tenants::usage> all);

/// The whole page /metrics that the tenant of the view gets. Core thread only.
[[nodiscard]] bytes metrics_for_tenant(server_view& view, replica::instant now);

} // namespace conclave::admin
