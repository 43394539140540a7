/// Metrics about etcd clients. No label contains a key, because metrics need no token.
#pragma once

#include "server/ports/admin/facts/key_facts.hpp"
#include "server/system/prometheus/exposition.hpp"

namespace conclave::admin {

void add_key_metrics(prometheus::exposition& out, const key_facts& from);

} // namespace conclave::admin
