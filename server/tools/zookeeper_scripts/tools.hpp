/// ZooKeeper's command-line tools for its own files, with its arguments, output and exit codes.
///
/// Each function writes to the standard streams and returns the exit code.
#pragma once

#include <string>
#include <vector>

namespace conclave::zookeeper_scripts {

inline constexpr int exit_failed = 1;    ///< ZooKeeper's UNEXPECTED_ERROR
inline constexpr int exit_bad_usage = 2; ///< ZooKeeper's INVALID_INVOCATION

/// Prints the nodes and sessions of a snapshot: `[-d|-json] FILE`. Siblings are sorted by name;
/// ZooKeeper prints them in the order of a hash table.
[[nodiscard]] int run_snapshot_formatter(const std::vector<std::string>& arguments);

/// Prints a transaction log, repairs its checksums (`-r`) or copies its beginning (`-c -z ZXID`).
/// `values` are those of `main`: the arguments begin at `values[1]`.
[[nodiscard]] int run_log_toolkit(int count, char** values);

/// Deletes old snapshots and logs: `LOG_DIRECTORY [SNAPSHOT_DIRECTORY] -n COUNT`.
[[nodiscard]] int run_purge(const std::vector<std::string>& arguments);

} // namespace conclave::zookeeper_scripts
