/// The share of a node in the digest of the state.
#pragma once

#include "server/core/rows/digest.hpp"

namespace conclave::tree {

/// The same on every server, so not dependent on the key of its row.
[[nodiscard]] rows::digest node_digest(bytes_view path, bytes_view record);

} // namespace conclave::tree
