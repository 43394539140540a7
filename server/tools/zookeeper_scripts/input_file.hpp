/// Checks the file that a user names.
#pragma once

#include <string>

namespace conclave::zookeeper_scripts {

/// ZooKeeper's message if `path` is missing, unreadable or a directory; else an empty text.
[[nodiscard]] std::string problem_of_input(const std::string& path);

} // namespace conclave::zookeeper_scripts
