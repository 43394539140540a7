/// The metrics of the core thread's load, and of budgets.
#pragma once

#include "server/ports/admin/facts/facts.hpp"
#include "server/system/prometheus/exposition.hpp"

namespace conclave::admin {

void add_load_metrics(prometheus::exposition& out, const measured_facts& from);

} // namespace conclave::admin
