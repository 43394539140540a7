#include "server/ports/admin/api/session_obstacles.hpp"

#include <fmt/format.h>

#include <unordered_map>

namespace conclave::admin {

namespace {

constexpr std::int64_t recent_ms = 60'000;

/// Many clients behind one address meet its limit long before the server is full.
void find_fullest_address(const server_view& view, session_conditions& into) {
    std::unordered_map<std::string_view, std::uint64_t> counts;
    view.zookeeper().for_each_connection([&](const zookeeper::connection& each) {
        const std::uint64_t count = ++counts[each.peer.ip];
        if (count > into.connection_count_of_address) {
            into.connection_count_of_address = count;
            into.fullest_address = each.peer.ip;
        }
    });
}

} // namespace

session_conditions
conditions_now(const server_view& view, const health_settings& configured, replica::instant at) {
    const core::server& server = view.server();
    const core::status status = server.current_status(at);
    session_conditions now;
    now.connection_count = static_cast<std::uint64_t>(status.connection_count);
    now.is_read_only = view.zookeeper().is_read_only();
    now.leader_serves_nobody = server.is_leading() &&
                               !replica::sends_clients_away(server.current_availability()) &&
                               !view.zookeeper().serves_clients();
    now.throttled_count =
        static_cast<std::uint64_t>(view.zookeeper().statistics().connections_throttled);
    now.handshake_refused_count = view.network_now().handshakes_refused;
    if (configured.connection_count_max_per_address != 0) {
        find_fullest_address(view, now);
    }
    return now;
}

bool session_obstacles::recent_growth::grew(std::uint64_t count, std::int64_t now_ms) {
    if (count > count_) {
        grown_at_ms_ = now_ms;
        has_grown_ = true;
    }
    count_ = count; // it is smaller after a reset of the statistics
    return has_grown_ && now_ms - grown_at_ms_ < recent_ms;
}

std::vector<obstacle> session_obstacles::find(
    const session_conditions& now, const health_settings& configured, std::int64_t now_ms
) {
    std::vector<obstacle> found;
    if (now.leader_serves_nobody) {
        found.push_back(
            {"leader_serves_no_clients",
             "this server is the leader and leaderServes=no is set: new clients get a session "
             "only from the other servers"}
        );
    }
    if (now.is_read_only) {
        found.push_back(
            {"read_only",
             "there is no quorum: only clients that accept a read-only server get a session"}
        );
    }
    const std::uint64_t most = configured.connection_count_max;
    if (most != 0 && now.connection_count >= most) {
        found.push_back(
            {"connection_limit",
             fmt::format(
                 "{} clients are connected and maxCnxns is {}: new connections are closed",
                 now.connection_count,
                 most
             )}
        );
    }
    const std::uint64_t most_of_address = configured.connection_count_max_per_address;
    if (most_of_address != 0 && now.connection_count_of_address >= most_of_address) {
        found.push_back(
            {"address_limit",
             fmt::format(
                 "{} clients are connected from {} and maxClientCnxns is {}: new connections from "
                 "this address are closed",
                 now.connection_count_of_address,
                 now.fullest_address,
                 most_of_address
             )}
        );
    }
    if (throttled_.grew(now.throttled_count, now_ms)) {
        found.push_back(
            {"connections_throttled",
             fmt::format(
                 "clients connect faster than connection_throttle_tokens allows: {} connections "
                 "were closed so far",
                 now.throttled_count
             )}
        );
    }
    if (handshakes_refused_.grew(now.handshake_refused_count, now_ms)) {
        found.push_back(
            {"handshake_limit",
             fmt::format(
                 "too many TLS handshakes at the same time "
                 "(netty.server.outstandingHandshake.limit): {} connections were refused so far",
                 now.handshake_refused_count
             )}
        );
    }
    return found;
}

} // namespace conclave::admin
