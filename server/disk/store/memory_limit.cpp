#include "server/disk/store/memory_limit.hpp"

#include <algorithm>
#include <fstream>
#include <string>
#include <unistd.h>

namespace conclave::store {

std::uint64_t memory_limit(const std::filesystem::path& root) {
    std::uint64_t limit = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                          static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    const auto lower_to = [&](const std::filesystem::path& file) {
        if (std::uint64_t number = 0; std::ifstream{file} >> number) { // not for "max"
            limit = std::min(limit, number);
        }
    };
    std::ifstream groups{root / "proc/self/cgroup"};
    for (std::string line; std::getline(groups, line);) {
        // A line is NUMBER:CONTROLLERS:PATH. Version 2 names no controllers.
        const std::size_t names_at = line.find(':') + 1;
        const std::size_t path_at = line.find(":/", names_at);
        const std::string names = line.substr(names_at, path_at - names_at);
        const bool is_unified = names.empty();
        if (path_at == std::string::npos ||
            (!is_unified && (',' + names + ',').find(",memory,") == std::string::npos)) {
            continue;
        }
        // Above memory.high, the kernel reclaims pages and slows the process down.
        const auto lower_to_limits_of = [&](const std::filesystem::path& group) {
            for (const char* name : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
                lower_to(group / name);
            }
        };
        // A container sees its own group at the top, whatever the line says.
        std::filesystem::path group = root / "sys/fs/cgroup" / names;
        lower_to_limits_of(group);
        for (const auto& part : std::filesystem::path{line.substr(path_at + 2)}) {
            group /= part;
            lower_to_limits_of(group);
        }
    }
    return limit;
}

} // namespace conclave::store
