#include "server/system/resources/cgroups.hpp"

#include <fstream>

namespace conclave::resources {

std::vector<std::filesystem::path>
cgroup_directories(const std::string& controller, const std::filesystem::path& root) {
    const std::string wanted = ',' + controller + ',';
    const std::filesystem::path mounts = root / "sys/fs/cgroup";
    std::vector<std::filesystem::path> found;
    std::ifstream groups{root / "proc/self/cgroup"};
    for (std::string line; std::getline(groups, line);) {
        // A line is NUMBER:CONTROLLERS:PATH. Version 2 names no controllers.
        const std::size_t names_at = line.find(':') + 1;
        const std::size_t path_at = line.find(":/", names_at);
        const std::string names = line.substr(names_at, path_at - names_at);
        if (path_at == std::string::npos ||
            (!names.empty() && (',' + names + ',').find(wanted) == std::string::npos)) {
            continue;
        }
        // Some systems mount "cpuacct,cpu" as "cpu,cpuacct", with a link for each controller.
        std::error_code ignored;
        const bool is_mounted = std::filesystem::exists(mounts / names, ignored);
        // A container sees its own group at the top, whatever the line says.
        found.push_back(mounts / (is_mounted ? names : controller));
        for (const auto& part : std::filesystem::path{line.substr(path_at + 2)}) {
            found.push_back(found.back() / part);
        }
    }
    return found;
}

} // namespace conclave::resources
