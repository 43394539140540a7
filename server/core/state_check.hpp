/// Proves that the rows of a checkpoint are those that its digest describes.
#pragma once

#include "server/core/etcd/kv/state/row_check.hpp"
#include "server/core/rows/digest.hpp"
#include "server/core/rows/tables.hpp"

#include <optional>

namespace conclave::core {

struct tenant_state;

/// The counts are sums over all tenants; the revisions are those of `default`.
struct state_facts {
    std::int64_t node_count = 0;
    std::int64_t data_size = 0;
    std::int64_t session_count = 0;
    std::int64_t ephemeral_count = 0;
    std::optional<kv::row_facts> keys; ///< nothing if no etcd client has ever written
    rows::digest digest;               ///< of the whole state
};

/// Reads every row, verifies its checksum and its references to other rows, and computes the digest
/// again. Writes of etcd clients that the checkpoint has left unfinished are finished in memory,
/// because the digest is that of the state after them.
/// @throws rows::corrupt_state
[[nodiscard]] state_facts check_state(rows::table_reader& tables);

/// The same for one tenant, but the result has no digest.
[[nodiscard]] state_facts check_tenant(const tenant_state& state);

} // namespace conclave::core
