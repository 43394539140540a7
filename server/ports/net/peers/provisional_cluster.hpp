/// Gives a cluster id to a copy of ZooKeeper's data until its first leader draws the real one.
/// Without an id, any ensemble would take the server for an empty one, and could elect it.
#pragma once

#include "server/ports/net/peers/peer_settings.hpp"

#include <optional>

namespace conclave::net {

[[nodiscard]] unique_id provisional_cluster(epoch end_of_copy);

/// Returns nothing unless the id is provisional.
[[nodiscard]] std::optional<epoch> epoch_of_copy(const std::optional<unique_id>& cluster);

} // namespace conclave::net
