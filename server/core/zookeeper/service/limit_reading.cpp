#include "server/core/zookeeper/service/limit_reading.hpp"

#include "server/core/zookeeper/service/writes.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/extensions.hpp>
#include <conclave/path.hpp>

#include <limits>
#include <vector>

namespace conclave::zookeeper {

namespace {

void add_quota_over(reading& read, bytes_view path, std::vector<quota_room>& to) {
    const std::optional<tree::quota_status> quota = read.context.nodes.quota_of(path);
    if (!quota || !quota->usage) {
        return;
    }
    const bytes limits_path = bytes{tree::quota_path}.append(quota->prefix) + "/zookeeper_limits";
    if (!read.node_at(limits_path, permission::read) ||
        !read.node_at(tree::quota_stats_path(quota->prefix), permission::read)) {
        return;
    }
    // Any client may write the statistics, so the difference can overflow.
    const auto room = [](std::int64_t limit, std::int64_t used) {
        std::int64_t left = 0;
        const bool is_unlimited = limit < 0 || __builtin_sub_overflow(limit, used, &left);
        return is_unlimited ? std::numeric_limits<std::int64_t>::max() : left;
    };
    to.push_back(
        {bytes{quota->prefix},
         room(quota->limits.count_hard, quota->usage->count),
         room(quota->limits.bytes_hard, quota->usage->bytes)}
    );
}

std::vector<quota_room> quotas_around(reading& read, bytes_view path) {
    constexpr std::size_t count_max = 1000;
    constexpr std::size_t step_count_max = 10'000; // paths and ACLs can be long
    std::vector<quota_room> found;
    add_quota_over(read, path, found);
    const auto& all = read.context.nodes.quotas().all();
    const bytes below = path == tree::root_path ? bytes{path} : bytes{path} + '/';
    auto next = all.lower_bound(below);
    for (std::size_t count = 0; next != all.end() && next->first.starts_with(below) &&
                                count < count_max && read.node_steps < step_count_max;
         ++next, ++count, ++read.node_steps) {
        add_quota_over(read, next->first, found);
    }
    return found;
}

} // namespace

errc get_limits(
    reading& read, bytes_view body, const settings& configured, const replica::host& host
) {
    const std::optional<path_request> request = decoded<path_request>(body);
    if (!request || !path::is_valid(request->path)) {
        return request ? errc::bad_arguments : errc::marshalling_error;
    }
    read.to(get_limits_response{
        static_cast<std::int64_t>(configured.limits.request_size_max),
        !host.find_member_before(peer_version_of_extensions),
        configured.preparation.enforce_quota ? quotas_around(read, request->path)
                                             : std::vector<quota_room>{}});
    return errc::ok;
}

} // namespace conclave::zookeeper
