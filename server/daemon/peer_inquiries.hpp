/// Asks other servers for their members, before this server has started its own loop.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/ports/net/peers/member_inquiry.hpp"

#include <chrono>
#include <vector>

namespace conclave {

/// Uses the TLS settings for servers, and blocks for `limit` at most.
/// @return one result for each address, in their order
/// @throws std::runtime_error if the keys cannot be read
[[nodiscard]] std::vector<net::inquiry_result> inquire_of_peers(
    const configuration::settings& configured,
    const std::vector<net::peer_endpoint>& addresses,
    std::chrono::milliseconds limit
);

/// True if the two have the same port, and hosts that resolve to a common address.
[[nodiscard]] bool resolve_to_same(const endpoint& one, const endpoint& other);

} // namespace conclave
