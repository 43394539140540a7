/// The encrypted form of a connection between servers.
#pragma once

#include "server/ports/net/sockets/peer_stream.hpp"
#include "server/ports/net/sockets/settings.hpp"
#include "server/ports/net/sockets/tls_keys.hpp"

#include <memory>

namespace conclave::net {

/// Which connections between servers are encrypted, and what certificates must say.
struct peer_tls_policy {
    bool dials_secure = true;      ///< else without TLS
    bool accepts_plain = false;    ///< besides TLS: the first octet tells them apart
    bool verifies_dialed = true;   ///< the certificate of a server that was dialed must be for it
    bool verifies_accepted = true; ///< as well that of one that has dialed
    std::vector<listen_address> plain_listeners{}; ///< these accept plain connections in any case
};

struct peer_tls_keys {
    std::shared_ptr<const tls_keys> own;
    std::shared_ptr<const tls_keys> for_dialing{}; ///< null: `own`
};

/// Streams that follow the policy. Both sides show certificates, if they are asked. The handshakes
/// of accepted connections take at most half of the time of `context`, which is the core's.
[[nodiscard]] peer_stream_factory
make_tls_streams(asio::io_context& context, peer_tls_keys keys, peer_tls_policy policy);

} // namespace conclave::net
