/// Finds the ZooKeeper servers that run on this machine, by their command lines.
#pragma once

#include <string>
#include <vector>

namespace conclave {

struct zookeeper_process {
    std::string configuration_file; ///< as this process can open it
    std::vector<std::string> flags; ///< KEY=VALUE of each -D
};

/// Returns none for a server in another container, or if /proc hides other users' processes.
[[nodiscard]] std::vector<zookeeper_process> find_zookeeper_processes();

} // namespace conclave
