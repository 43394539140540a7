/// Keeps a server from beginning without data in a directory that holds the data of ZooKeeper or
/// etcd. Its clients would find all their nodes and keys gone.
#pragma once

#include "server/configuration/configuration.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace conclave {

/// Names such data, and the command that imports them, for a server without data of its own.
/// Returns an empty string if there are none.
[[nodiscard]] std::string describe_old_data(const configuration::settings& configured);

/// For a server that has keys: keeps etcd from starting again on its files in the data directory,
/// which lack the writes from now on. Only warns if etcd has run since this server got its data, or
/// if the files cannot be moved.
void retire_etcd_data(const configuration::settings& configured);

/// Returns etcd's data directory or its folder `member`, if this directory is or has one.
[[nodiscard]] std::optional<std::filesystem::path>
find_etcd_member(const std::filesystem::path& directory);

} // namespace conclave
