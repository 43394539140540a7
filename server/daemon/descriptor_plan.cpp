#include "server/daemon/descriptor_plan.hpp"

#include "server/ports/admin/http/http_server.hpp"
#include "server/ports/net/peers/peer_settings.hpp"
#include "server/ports/net/sockets/descriptor_budget.hpp"
#include "server/system/resources/cpu_count.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <sys/resource.h>

namespace conclave {

namespace {

rlimit limit_of_open_files() {
    rlimit found{RLIM_INFINITY, RLIM_INFINITY};
    ::getrlimit(RLIMIT_NOFILE, &found); // fails only for an unknown resource
    return found;
}

/// Files, listening sockets and the descriptors of event loops. An idle server has about 25 open.
std::size_t own_descriptor_count(const configuration::settings& configured, std::size_t limit) {
    constexpr std::size_t count_min = 64;
    constexpr std::size_t count_max = 256;
    constexpr std::size_t count_per_thread = 6;
    const std::size_t thread_count =
        net::io_thread_count(configured.network.io_threads, resources::usable_cpu_count());
    return std::clamp(limit / 16, count_min, count_max) + count_per_thread * thread_count;
}

} // namespace

descriptor_plan plan_descriptors(const configuration::settings& configured) {
    descriptor_plan made;
    made.limit = limit_of_open_files().rlim_cur;
    std::size_t reserved =
        own_descriptor_count(configured, made.limit) + net::descriptor_budget::closing_count_max;

    const net::peer_limits peers;
    made.peer_handshake_count_max =
        std::clamp<std::size_t>(made.limit / 16, 1, peers.handshake_count_max);
    if (configuration::is_ensemble(configured)) {
        // Its link, a dial, and the files that a snapshot and old log entries are read from.
        constexpr std::size_t count_per_member = 4;
        constexpr std::size_t count_for_newcomers = 16;
        reserved += made.peer_handshake_count_max + count_for_newcomers +
                    count_per_member * configured.members.servers.size();
    }

    made.admin_count_max = std::min<std::size_t>(
        configured.admin_limits.connection_count_max, std::max<std::size_t>(made.limit / 8, 1)
    );
    if (configured.admin_enabled || configuration::has_metrics_port(configured)) {
        reserved += made.admin_count_max + admin::turned_away_count_max(made.admin_count_max);
    }

    // With a tiny limit, a server for a few clients is better than one that refuses all.
    made.client_count_max = std::max(made.limit - std::min(made.limit, reserved), made.limit / 8);
    return made;
}

void raise_descriptor_limit(const configuration::settings& configured) {
    constexpr rlim_t wanted = 65'536;
    rlimit raised = limit_of_open_files();
    if (const rlim_t possible = std::min(wanted, raised.rlim_max); raised.rlim_cur < possible) {
        raised.rlim_cur = possible;
        ::setrlimit(RLIMIT_NOFILE, &raised); // if this fails, the plan follows the limit as it is
    }
    const descriptor_plan plan = plan_descriptors(configured);
    log(log_level::info,
        "open files limited limit={} client_connections_max={} admin_connections_max={}",
        plan.limit,
        plan.client_count_max,
        plan.admin_count_max);
}

} // namespace conclave
