/// Estimates the space that a write takes, before it is in the log.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/etcd/kv/state/key_table.hpp"

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::kv {

/// The bytes that a lease counts towards the quota.
inline constexpr std::int64_t lease_size = 32;

/// Returns the most bytes that the puts or the grant of a request can add; 0 if it has none, or is
/// malformed. A Txn counts with its larger branch. Deletions count nothing, although they add
/// changes too: they must remain possible.
[[nodiscard]] std::int64_t space_needed(const key_table& keys, method what, bytes_view request);

} // namespace conclave::kv
