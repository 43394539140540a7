#include "server/ports/admin/facts/facts.hpp"

#include <map>
#include <ranges>

namespace conclave::admin {

quota_facts facts_of_quota(const tree::quota_status& of) {
    const tree::quota_usage used = of.usage.value_or(tree::quota_usage{});
    return {
        bytes{of.prefix},
        of.limits.count_hard >= 0 ? of.limits.count_hard : of.limits.count,
        of.limits.bytes_hard >= 0 ? of.limits.bytes_hard : of.limits.bytes,
        used.count,
        used.bytes};
}

/// As in ZooKeeper, a missing limit adds its -1, and sums wrap around.
std::vector<quota_facts> sum_by_namespace(const std::vector<quota_facts>& all) {
    std::map<bytes, quota_facts> sums;
    for (const quota_facts& each : all) {
        const bytes name = each.path.substr(1, each.path.find('/', 1) - 1);
        quota_facts& sum = sums.try_emplace(name, name, 0, 0).first->second;
        for (const auto member :
             {&quota_facts::count_limit,
              &quota_facts::bytes_limit,
              &quota_facts::count_used,
              &quota_facts::bytes_used}) {
            sum.*member = static_cast<std::int64_t>(
                static_cast<std::uint64_t>(sum.*member) + static_cast<std::uint64_t>(each.*member)
            );
        }
    }
    return sums | std::views::values | std::ranges::to<std::vector>();
}

} // namespace conclave::admin
