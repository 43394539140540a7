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
        const bool is_unified = line.starts_with("0::");
        const std::size_t path_at = line.find(":/");
        if (path_at == std::string::npos ||
            (!is_unified && line.find(":memory:") == std::string::npos)) {
            continue;
        }
        // A container sees its own group at the top, whatever the line says.
        std::filesystem::path group =
            root / (is_unified ? "sys/fs/cgroup" : "sys/fs/cgroup/memory");
        const char* const name = is_unified ? "memory.max" : "memory.limit_in_bytes";
        lower_to(group / name);
        for (const auto& part : std::filesystem::path{line.substr(path_at + 2)}) {
            group /= part;
            lower_to(group / name);
        }
    }
    return limit;
}

} // namespace conclave::store
