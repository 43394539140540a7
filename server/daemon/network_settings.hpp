/// The settings of the network, from those of the server.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/ports/net/peers/peer_addresses.hpp"
#include "server/ports/net/peers/peer_settings.hpp"
#include "server/ports/net/sockets/settings.hpp"

#include <cstdint>

namespace conclave {

/// For the connections of clients.
[[nodiscard]] net::network_settings make_network_settings(const configuration::settings& configured
);

[[nodiscard]] std::vector<net::tenant_listener>
tenant_listeners(const configuration::settings& configured, bool are_for_etcd);

/// For the connections between servers. `storage` is the id of this server's data directory, `boot`
/// that of this start.
[[nodiscard]] net::peer_network_settings make_peer_settings(
    const configuration::settings& configured, const net::unique_id& storage, std::uint64_t boot
);

/// The addresses in the server lines.
[[nodiscard]] net::peer_addresses make_peer_addresses(const configuration::settings& configured);

[[nodiscard]] std::vector<net::peer_endpoint> make_peer_endpoints(const server_list& members);

} // namespace conclave
