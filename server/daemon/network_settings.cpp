#include "server/daemon/network_settings.hpp"

#include "server/daemon/descriptor_plan.hpp"
#include "server/daemon/tls_settings.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace conclave {

net::network_settings make_network_settings(const configuration::settings& configured) {
    net::network_settings made;
    for (const configuration::endpoint& each : configured.listeners) {
        made.listeners.push_back({each.host, each.port});
    }
    for (const configuration::endpoint& each : configured.secure_listeners) {
        made.secure_listeners.push_back({each.host, each.port});
    }
    made.tls = client_tls_settings(configured);
    made.listen_backlog = configured.listen_backlog;
    made.tcp_keep_alive = configured.client_tcp_keep_alive;
    made.connection_count_max = configured.connection_count_max;
    made.connection_count_max_per_address = configured.connection_count_max_per_address;
    made.io_threads = configured.io_threads;
    made.uses_io_uring = configured.uses_io_uring;
    made.limits.frame_size_max = configured.jute_buffer_size_bytes_max;
    made.common.descriptor_count_max = plan_descriptors(configured).client_count_max;
    // An operator who raises the size of a request must not lose writers for it.
    constexpr std::size_t large_request_count = 64;
    const std::size_t request_size = std::max<std::size_t>(
        configured.jute_buffer_size_bytes_max, configured.etcd.request_size_bytes_max
    );
    std::size_t& budget = made.common.requests.size_max;
    budget = std::max(budget, large_request_count * request_size);
    return made;
}

net::peer_network_settings make_peer_settings(
    const configuration::settings& configured, const net::unique_id& storage, std::uint64_t boot
) {
    net::peer_network_settings made;
    made.own = configured.server;
    made.storage = storage;
    made.boot = boot;
    made.listen_attempt_count_max = configured.election_port_bind_retry;
    made.limits.handshake_count_max = plan_descriptors(configured).peer_handshake_count_max;
    // A message may hold a batch and one entry more than fits.
    made.limits.frame_size_max += 2 * std::size_t{configured.jute_buffer_size_bytes_max};
    return made;
}

net::peer_addresses make_peer_addresses(const configuration::settings& configured) {
    std::vector<net::peer_endpoint> made;
    for (const auto& [id, server] : configured.members.servers) {
        for (const configuration::peer_address& each : server.addresses) {
            made.push_back({id, each.host, each.quorum_port});
        }
    }
    return {configured.server, std::move(made), configured.quorum_listens_on_all_addresses};
}

} // namespace conclave
