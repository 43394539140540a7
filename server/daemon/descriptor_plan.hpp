/// Divides the file descriptors that the process may open among its uses.
#pragma once

#include "server/configuration/configuration.hpp"

#include <cstddef>

namespace conclave {

/// The most connections of each kind. The rest of `limit` is reserved for the log, the checkpoint,
/// snapshots, backups and the links to other servers, so that no client can take it.
struct descriptor_plan {
    std::size_t limit{};
    std::size_t client_count_max{}; ///< of ZooKeeper's and etcd's clients together
    std::size_t admin_count_max{};
    std::size_t peer_handshake_count_max{};
};

/// By the present soft limit of open files.
[[nodiscard]] descriptor_plan plan_descriptors(const configuration::settings& configured);

/// Raises the soft limit of open files to 65,536 as far as the hard limit allows, and logs the
/// plan. Many systems start a process with 1,024, and expect programs that need more to ask for it.
void raise_descriptor_limit(const configuration::settings& configured);

} // namespace conclave
