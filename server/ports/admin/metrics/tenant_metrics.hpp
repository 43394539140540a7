/// The metrics of tenants other than `default`.
#pragma once

#include "server/core/access/decision.hpp"
#include "server/core/tenants/usage.hpp"
#include "server/ports/admin/facts/facts.hpp"
#include "server/system/prometheus/exposition.hpp"

#include <span>

namespace conclave::admin {

class server_view;

/// Writes nothing if there are no tenants.
void add_tenant_metrics(prometheus::exposition& out, std::span<const tenants::usage> all);

/// The fullest quota of each tenant needs no names, so an anonymous scrape can alert on it.
void add_quota_metrics(
    prometheus::exposition& out, const server_view& view, std::span<const quota_facts> visible
);

/// The whole page /metrics that the tenant of the view gets. Core thread only.
[[nodiscard]] bytes
metrics_for_tenant(server_view& view, const access::caller& by, replica::instant now);

} // namespace conclave::admin
