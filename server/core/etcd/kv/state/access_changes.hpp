/// Carries out the writes of the service Auth.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/etcd/kv/state/access_table.hpp"

namespace conclave::kv {

/// Changes nothing if it fails. Precondition: `changes_access(what)`, and the caller has the right.
[[nodiscard]] error change_access(access_table& access, method what, bytes_view request);

} // namespace conclave::kv
