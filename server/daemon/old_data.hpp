/// Keeps a server from beginning without data in a directory that holds the data of ZooKeeper or
/// etcd. Its clients would find all their nodes and keys gone.
#pragma once

#include "server/configuration/configuration.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace conclave {

struct old_data_warning {
    std::string text; ///< names the files and the command that imports them
    /// A member of an ensemble may start, because another member may have imported the data.
    bool prevents_start = false;
};

/// Returns nothing if there is no such data, or if the file `initialize` allows an empty beginning.
/// The result matters only to a server without data of its own.
[[nodiscard]] std::optional<old_data_warning>
find_old_data(const configuration::settings& configured);

/// Does the same, but returns nothing if Conclave has used the directory or will follow ZooKeeper.
[[nodiscard]] std::optional<old_data_warning>
find_old_data_before_first_start(const configuration::settings& configured);

/// For a server that has keys: keeps etcd from starting again on its files in the data directory,
/// which lack the writes from now on. Only warns if etcd has run since this server got its data, or
/// if the files cannot be moved.
void retire_etcd_data(const configuration::settings& configured);

/// Returns etcd's data directory or its folder `member`, if this directory is or has one.
[[nodiscard]] std::optional<std::filesystem::path>
find_etcd_member(const std::filesystem::path& directory);

} // namespace conclave
