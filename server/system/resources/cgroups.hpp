/// Finds the cgroups that limit this process.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace conclave::resources {

/// Returns the directories of the process's cgroups and of all their ancestors, for cgroup v2 and
/// for this `controller` of cgroup v1. Some of them may not exist. `root` is "/" outside of tests.
[[nodiscard]] std::vector<std::filesystem::path>
cgroup_directories(const std::string& controller, const std::filesystem::path& root);

} // namespace conclave::resources
