/// What the transport between the servers of an ensemble can be told before it starts.
#pragma once

#include "server/ports/net/sockets/settings.hpp"

#include <conclave/types.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace conclave::net {

/// An id without structure: of a cluster, or of a data directory.
using unique_id = std::array<std::uint8_t, 16>;

/// Where a server may be found. A server with several addresses has several of these.
struct peer_endpoint {
    server_id id;
    std::string host; ///< a name or a literal without brackets
    std::uint16_t port{};
    std::optional<bool> uses_tls{}; ///< by the scheme of a peer URL; nothing: as configured
    std::string socket_path{};      ///< a Unix socket that is dialed instead of host and port

    friend bool operator==(const peer_endpoint&, const peer_endpoint&) = default;
};

/// Tells the clusters apart that the program `etcd` has founded, also before their first election.
/// All zero: the server is no member of such a cluster.
struct cluster_mark {
    std::uint64_t number{}; ///< the id that clients see
    std::uint64_t
        lineage{}; ///< 0 at first; rises by a random amount when a member drops all others

    static void fields(auto& archive, auto& record) { archive(record.number, record.lineage); }

    friend bool operator==(const cluster_mark&, const cluster_mark&) = default;
};

/// Bounds of what peers may cost, and the times that are waited for them.
struct peer_limits {
    /// Payload of a frame, in bytes. The same on all servers: a larger one ends the link. It
    /// holds a batch and the largest request of an etcd client, whatever this server's own limit
    /// is.
    std::size_t frame_size_max = std::size_t{36} << 20U;
    /// Unsent octets of a link from which on the sender should wait for `on_writable`.
    std::size_t queue_soft_size = std::size_t{1} << 20U;
    /// Unsent octets of a link with which it is dropped.
    std::size_t queue_size_max = std::size_t{64} << 20U;
    /// Accepted connections that are no link yet; beyond that one of the busiest address ends.
    std::size_t handshake_count_max = 64;

    std::chrono::milliseconds handshake_timeout{2'000};
    std::chrono::milliseconds resolve_timeout{1'000};
    std::chrono::milliseconds connect_timeout{1'000}; ///< for each address
    /// Between two rounds of dialing: grows from the first to the second, with jitter.
    std::chrono::milliseconds dial_pause_min{50};
    std::chrono::milliseconds dial_pause_max{1'000};
    /// Without an acknowledgement from the other host, after which it is taken to have vanished.
    std::chrono::milliseconds vanished_timeout{5'000};
    /// Without any input, after which a link ends. Servers send a report twice a second.
    std::chrono::milliseconds silence_timeout{10'000};
    /// How long the same complaint about the same peer is not logged again.
    std::chrono::milliseconds complaint_interval{10'000};
    /// How long a known server may be away before that is a warning, as it is while one after the
    /// other is restarted.
    std::chrono::milliseconds absence_patience{30'000};

    /// Between two attempts to listen, while no server can dial in; ten times that afterwards.
    std::chrono::milliseconds listen_pause{1'000};
    /// How long no server can dial in before that is a warning, and between two warnings.
    std::chrono::milliseconds listen_warning_delay{10'000};
};

struct peer_network_settings {
    server_id own;        ///< 0 to 255
    unique_id storage{};  ///< of the data directory
    std::uint64_t boot{}; ///< unlike that of any other start of this server
    /// Attempts at a port that is taken when the server starts, before it ends; 0: without end.
    std::uint32_t listen_attempt_count_max = 3;
    peer_limits limits;
    cluster_mark mark{};
};

} // namespace conclave::net
