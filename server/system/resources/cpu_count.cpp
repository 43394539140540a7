#include "server/system/resources/cpu_count.hpp"

#include "server/system/resources/cgroups.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <fstream>
#include <sched.h>
#include <thread>

namespace conclave::resources {

namespace {

/// The largest number that Linux can be built for. The kernel rejects a mask that is too short.
constexpr unsigned cpu_count_max = 8192;

unsigned affinity_count() {
    std::array<cpu_set_t, cpu_count_max / CPU_SETSIZE> mask{};
    if (::sched_getaffinity(0, sizeof mask, mask.data()) != 0) {
        return std::max(std::thread::hardware_concurrency(), 1U);
    }
    return static_cast<unsigned>(CPU_COUNT_S(sizeof mask, mask.data()));
}

} // namespace

std::optional<unsigned> cpu_quota(const std::filesystem::path& root) {
    std::optional<unsigned> lowest;
    for (const std::filesystem::path& group : cgroup_directories("cpu", root)) {
        // Without a limit, the quota is "max" in cgroup v2 and -1 in cgroup v1.
        std::int64_t quota = 0;
        std::int64_t period = 0;
        if (!(std::ifstream{group / "cpu.max"} >> quota >> period)) {
            std::ifstream{group / "cpu.cfs_quota_us"} >> quota;
            std::ifstream{group / "cpu.cfs_period_us"} >> period;
        }
        if (quota > 0 && period > 0) {
            const std::int64_t so_far = lowest.value_or(cpu_count_max);
            lowest = static_cast<unsigned>(std::min(so_far, (quota - 1) / period + 1));
        }
    }
    return lowest;
}

unsigned usable_cpu_count() {
    static const unsigned count =
        std::min(affinity_count(), cpu_quota("/").value_or(cpu_count_max));
    return count;
}

} // namespace conclave::resources
