#include "server/daemon/network_settings.hpp"

#include "server/daemon/descriptor_plan.hpp"
#include "server/daemon/tls_settings.hpp"
#include "server/disk/store/system/memory_limit.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace conclave {

std::vector<net::tenant_listener>
tenant_listeners(const configuration::settings& configured, bool are_for_etcd) {
    std::vector<net::tenant_listener> found;
    for (const configuration::tenant_port& each : configured.tenant_ports) {
        if (each.is_for_etcd == are_for_etcd) {
            found.push_back({each.tenant, {each.at.host, each.at.port}});
        }
    }
    return found;
}

net::network_settings make_network_settings(const configuration::settings& configured) {
    net::network_settings made = configured.network;
    for (const configuration::endpoint& each : configured.listeners) {
        made.listeners.push_back({each.host, each.port});
    }
    for (const configuration::endpoint& each : configured.secure_listeners) {
        made.secure_listeners.push_back({each.host, each.port});
    }
    made.tenant_listeners = tenant_listeners(configured, false);
    made.tls = client_tls_settings(configured);
    made.common.descriptor_count_max = plan_descriptors(configured).client_count_max;
    // An operator who raises the size of a request must not lose writers for it.
    constexpr std::size_t large_request_count = 64;
    const std::size_t request_size =
        std::max(made.limits.frame_size_max, configured.core.keys.request_size_max);
    // Closing the largest connections does less harm than the kernel's killing of the server.
    const std::size_t affordable = store::memory_limit() / 4;
    std::size_t& budget = made.common.requests.size_max;
    budget = std::max(std::min(budget, affordable), large_request_count * request_size);
    return made;
}

net::peer_network_settings make_peer_settings(
    const configuration::settings& configured, const net::unique_id& storage, std::uint64_t boot
) {
    net::peer_network_settings made;
    made.own = configured.server;
    made.storage = storage;
    made.boot = boot;
    made.mark = configured.named.mark;
    made.listen_attempt_count_max = configured.election_port_bind_retry;
    made.limits.handshake_count_max = plan_descriptors(configured).peer_handshake_count_max;
    // The end of a link also ends the wait for a leader that has only paused.
    made.limits.silence_timeout =
        std::max(made.limits.silence_timeout, 2 * configured.core.election_timeout);
    // A message may hold a batch and one entry more than fits.
    made.limits.frame_size_max += 2 * configured.network.limits.frame_size_max;
    return made;
}

std::vector<net::peer_endpoint> make_peer_endpoints(const server_list& members) {
    std::vector<net::peer_endpoint> made;
    for (const auto& [id, server] : members.servers) {
        std::ranges::move(net::endpoints_of(id, server), std::back_inserter(made));
    }
    return made;
}

net::peer_addresses make_peer_addresses(const configuration::settings& configured) {
    const std::vector<net::peer_endpoint> listed = make_peer_endpoints(configured.members);
    net::peer_addresses all{configured.server, listed, configured.quorum_listens_on_all_addresses};
    if (configured.core.has_declared_members) {
        all.declare(listed);
    }
    std::vector<net::listen_address> listeners;
    listeners.reserve(configured.named.peer_listeners.size());
    for (const configuration::endpoint& each : configured.named.peer_listeners) {
        listeners.push_back({each.host, each.port});
    }
    all.listen_on(std::move(listeners));
    return all;
}

} // namespace conclave
