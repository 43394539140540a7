/// What the network can be told before it starts. Filled from the configuration by the server's
/// main program.
#pragma once

#include "server/ports/net/sockets/memory_budget.hpp"
#include "server/system/tls/settings.hpp"

#include <conclave/types.hpp>

#include <chrono>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace conclave::net {

struct listen_address {
    std::string host; ///< a name or a literal without brackets; "0.0.0.0" and "::" for all
    std::uint16_t port{};

    /// The ports for etcd clients and for servers also take the path of a Unix socket as `host`.
    [[nodiscard]] bool is_path() const { return host.find('/') != std::string::npos; }

    friend bool operator==(const listen_address&, const listen_address&) = default;
};

/// Bounds of what one connection may cost.
struct connection_limits {
    std::size_t frame_size_max = 0xfffff; ///< jute.maxbuffer
    std::size_t output_pause_size = std::size_t{1}
                                    << 20U; ///< unsent octets with which it is no longer read
    std::size_t output_size_max = std::size_t{64}
                                  << 20U; ///< unsent octets with which it is dropped
    std::chrono::milliseconds stall_timeout{
        30'000}; ///< without progress while it is not read: dropped
    std::chrono::milliseconds flush_timeout{
        10'000}; ///< for the last output of one that is being closed
    std::chrono::milliseconds drain_timeout{2'000}; ///< for the peer to close its side after that
    std::chrono::milliseconds sweep_interval{250};  ///< how often these times are looked at
};

/// Bounds of one connection with HTTP/2.
struct http2_limits {
    std::uint32_t stream_count_max = std::numeric_limits<std::uint32_t>::max();
    /// Between two pings of a client that has received no data meanwhile.
    std::chrono::milliseconds ping_interval_min{5'000};
    std::chrono::milliseconds silence_max{0};       ///< before the server pings; 0: it never does
    std::chrono::milliseconds ping_timeout{20'000}; ///< without input after that ping: dropped
};

/// Bounds of what the connections of all client ports may cost together.
struct common_limits {
    std::size_t descriptor_count_max = std::numeric_limits<std::size_t>::max();
    /// Requests that are incomplete, or that wait for the core.
    memory_budget::limits requests{std::size_t{448} << 20U, std::size_t{448} << 20U};
    memory_budget::limits answers{std::size_t{768} << 20U, std::size_t{256} << 20U}; ///< unsent
};

/// How clients come to speak TLS.
struct client_tls_settings {
    tls::settings keys;
    bool verifies_host_name = false; ///< the client's certificate must be for its address
    bool unifies_ports = false;      ///< `listeners` take TLS besides what is not encrypted
    bool reloads_files = true;
    std::chrono::milliseconds reload_interval{1'000};    ///< how often the files are looked at
    std::size_t handshake_count_max = 1'000;             ///< at once
    std::chrono::milliseconds detection_timeout{5'000};  ///< for the first octet
    std::chrono::milliseconds handshake_timeout{10'000}; ///< for the rest
};

struct tenant_listener {
    std::string tenant;
    listen_address at;
};

struct network_settings {
    std::string client_name = "clients";    ///< of the listeners, in log lines
    std::string count_max_key = "maxCnxns"; ///< the configuration key of `connection_count_max`
    std::vector<listen_address> listeners;
    std::vector<listen_address> secure_listeners;    ///< for TLS only
    std::vector<tenant_listener> tenant_listeners{}; ///< without TLS
    std::optional<client_tls_settings> tls;          ///< not there: no TLS on any listener
    /// Hands over the descriptor of a socket that already listens at this address, or returns -1.
    std::function<int(const listen_address&)> take_open_listener{};
    int listen_backlog = -1; ///< -1: the system's own
    bool tcp_keep_alive = false;
    /// Silence before the first probe, and between two probes. 0: the system's own.
    std::chrono::seconds keep_alive_interval{0};
    /// At `connection_count_max`, a new connection replaces one that has never sent anything.
    bool replaces_silent_connections = false;
    std::uint32_t connection_count_max = 0;              ///< 0: no limit
    std::uint32_t connection_count_max_per_address = 60; ///< 0: no limit
    int io_threads = -1;       ///< -1: by the number of cores; 0: the core's own thread
    bool uses_io_uring = true; ///< if the kernel allows it
    std::chrono::milliseconds accept_retry_interval{
        100}; ///< pause when there are no descriptors left
    connection_limits limits;
    common_limits common; ///< of the settings that the network threads are made with
};

/// Threads for sockets: what is asked for, else none with up to four cores (a hand-off costs more
/// than it brings), a quarter of the cores up to eight.
[[nodiscard]] std::size_t io_thread_count(int configured, unsigned core_count);

} // namespace conclave::net
