/// The requests of the service KV of which locks and elections consist, in protobuf.
///
/// The keys are the same as with the recipes of etcd's client libraries, so both kinds of clients
/// can compete for one lock. The key with the lowest create revision holds it.
#pragma once

#include "server/core/etcd/kv/messages/lock_messages.hpp"

namespace conclave::kv {

[[nodiscard]] bytes lock_key(bytes_view name, std::int64_t lease);

/// A Txn that succeeds if it creates the key, and whose last operation reads it.
/// @param value  nothing: a key that exists keeps its value
/// @param rewrites  a key that exists gets a new mod revision even if its value stays
[[nodiscard]] bytes
claiming_txn(bytes_view key, std::int64_t lease, std::optional<bytes_view> value, bool rewrites);

/// A Txn that deletes the key unless it was written after `mod_revision`.
[[nodiscard]] bytes withdrawing_txn(bytes_view key, std::int64_t mod_revision);

/// Both succeed if the key of that leader still exists.
[[nodiscard]] bytes proclaiming_txn(const leader_key& leader, bytes_view value);
[[nodiscard]] bytes resigning_txn(const leader_key& leader);

/// A linearizable Range of the key that holds the lock.
[[nodiscard]] bytes holder_range(bytes_view name);

/// A serializable Range of all keys of the lock, without values.
[[nodiscard]] bytes contenders_range(bytes_view name);

/// A watch of the same keys.
[[nodiscard]] bytes contenders_watch(bytes_view name, std::int64_t start_revision);

} // namespace conclave::kv
