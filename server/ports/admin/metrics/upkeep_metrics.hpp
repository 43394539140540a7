/// The metrics of backups and certificates, for the admin endpoint and the etcd client port.
#pragma once

#include "server/ports/admin/facts/facts.hpp"
#include "server/system/prometheus/exposition.hpp"

namespace conclave::admin {

void add_upkeep_metrics(prometheus::exposition& out, const measured_facts& from);

} // namespace conclave::admin
