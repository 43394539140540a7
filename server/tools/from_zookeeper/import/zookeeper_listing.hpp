/// Finds the snapshots and logs that ZooKeeper has left in its directories.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace conclave::maintenance {

/// A file whose name tells a zxid: "snapshot.1f", "log.20", "snapshot.1f.gz".
struct named_file {
    zxid at;
    std::string path;
};

/// The files of one server, oldest first.
///
/// Looks for both kinds in both directories: a `dataLogDir` may have been added or removed while
/// the server had data, and the operator may name the two in the wrong order.
struct zookeeper_listing {
    std::vector<std::string> folders; ///< the ones that were looked at
    std::vector<named_file> snapshots;
    std::vector<named_file> logs;
    std::uint32_t epoch = 0; ///< the highest that the server has accepted
    std::string problem;     ///< a directory that cannot be read, and why; empty if all could be
};

/// Each directory may be named with or without "version-2". An empty `log_directory` is the same as
/// `data_directory`.
[[nodiscard]] zookeeper_listing
list_zookeeper_files(const std::string& data_directory, const std::string& log_directory);

/// The snapshot at `path`, whose name need not tell a zxid, and the logs of `log_directory` unless
/// that is empty.
[[nodiscard]] zookeeper_listing
list_one_snapshot(const std::string& path, const std::string& log_directory);

} // namespace conclave::maintenance
