/// Asks running servers for the members of their cluster (docs/formats/peer-transport.md).
#pragma once

#include "server/ports/net/peers/peer_message.hpp"
#include "server/ports/net/sockets/peer_stream.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace conclave::net {

struct inquiry_result {
    std::optional<peer_roster> roster;
    bool speaks_http = false;                  ///< as the peer port of etcd does
    std::string failure = "no answer in time"; ///< if there is no roster
};

/// Asks all at once, and runs `context` until each has answered or failed, or `limit` is over.
/// `context` cannot be used afterwards.
/// @return one result for each address, in their order
[[nodiscard]] std::vector<inquiry_result> ask_for_members(
    asio::io_context& context,
    const std::vector<peer_endpoint>& addresses,
    const peer_stream_factory& make_stream,
    std::chrono::milliseconds limit
);

} // namespace conclave::net
