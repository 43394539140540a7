/// Metrics about etcd clients. No label contains a key, because metrics need no token.
#pragma once

#include "server/admin/keys/key_facts.hpp"
#include "server/admin/metrics/exposition.hpp"

namespace conclave::admin {

void add_key_metrics(exposition& out, const key_facts& from);

} // namespace conclave::admin
