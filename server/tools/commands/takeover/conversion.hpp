/// Derives the configuration of a new server from the running ZooKeeper that it replaces.
#pragma once

#include "server/tools/commands/takeover/java_process.hpp"
#include "server/tools/commands/takeover/service_files.hpp"

#include <map>
#include <set>

namespace conclave {

struct conversion_order {
    std::string data_directory;                   ///< an absolute path
    std::map<std::string, std::string> overrides; ///< they replace or add settings
    std::set<std::string> waived;                 ///< protections that may be dropped
};

struct conversion {
    std::map<std::string, std::string> settings;
    std::optional<server_id> my_id;
    std::vector<std::string> differences; ///< sentences that contain no secret
    std::vector<std::string> problems;    ///< with any of these, nothing may be written
};

/// Adds to `files` a copy of each file that the new server needs and may not read.
/// @throws std::runtime_error if such a file cannot be read
[[nodiscard]] conversion
convert(const zookeeper_process& old, const conversion_order& order, service_files& files);

/// Returns the content of the configuration file.
[[nodiscard]] std::string to_file_text(const conversion& made, const zookeeper_process& old);

} // namespace conclave
