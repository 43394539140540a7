/// The metrics of the scrub, which the admin endpoint and the port for etcd clients both show.
#pragma once

#include "server/ports/admin/facts/facts.hpp"
#include "server/system/prometheus/exposition.hpp"

namespace conclave::admin {

void add_scrub_metrics(prometheus::exposition& out, const measured_facts& from);

} // namespace conclave::admin
