/// Hands the data of a stopped Conclave server back to ZooKeeper.
#pragma once

#include "server/tools/maintenance/data_place.hpp"

#include <conclave/server_list.hpp>

#include <string>

namespace conclave::takeover {

/// Writes everything that the server has logged as a snapshot of ZooKeeper's, with its epochs. If a
/// majority of the servers do so, each for another ZooKeeper server, then ZooKeeper's election
/// picks the newest state, which has every acknowledged write.
///
/// ZooKeeper's earlier files are moved aside. Conclave's stay, and no server starts on them.
/// @param old_members  those in ZooKeeper's files; empty if they are unknown
/// @param is_forced  continue although ZooKeeper cannot hold the keys of etcd clients, or would
///   start with other members
/// @return sentences for the operator
/// @throws std::runtime_error
[[nodiscard]] std::string switch_back(
    const maintenance::data_place& from,
    const maintenance::data_place& to,
    const server_list& old_members,
    bool is_forced
);

} // namespace conclave::takeover
