/// The metrics of health, which the admin endpoint and the etcd client port share.
#pragma once

#include "server/ports/admin/facts/health.hpp"
#include "server/system/prometheus/exposition.hpp"

namespace conclave::admin {

void add_health_metrics(prometheus::exposition& out, const ensemble_health& from);

} // namespace conclave::admin
