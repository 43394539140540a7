/// Answers the calls of the service Auth that only read.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/etcd/kv/state/access_table.hpp"

#include <conclave/result.hpp>

namespace conclave::kv {

/// Answers AuthStatus, UserGet, UserList, RoleGet or RoleList, without the header.
/// Precondition: the caller has the right.
[[nodiscard]] result<bytes, error>
read_access(const access_table& access, method what, bytes_view request);

} // namespace conclave::kv
