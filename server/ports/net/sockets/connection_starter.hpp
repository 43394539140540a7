/// The step from an accepted socket to a connection of some protocol.
#pragma once

#include "server/ports/net/sockets/io_shard.hpp"
#include "server/ports/net/sockets/stream_socket.hpp"

#include <functional>

namespace conclave::net {

/// Makes a connection from a socket of `shard` and starts it on the thread of that shard. Called on
/// any thread; if there is TLS, its handshake is complete.
using connection_starter =
    std::function<void(stream_socket socket, const tcp::endpoint& peer, io_shard& shard)>;

} // namespace conclave::net
