/// Reads the TCP sockets of a network namespace from /proc.
#pragma once

#include <conclave/server_list.hpp>

#include <cstdint>
#include <string_view>
#include <sys/types.h>
#include <vector>

namespace conclave {

/// An IPv4 address is given as such also if the socket belongs to IPv6.
struct tcp_socket {
    endpoint local;
    endpoint remote;
    bool is_listening = false; ///< otherwise the connection is established
    std::uint64_t inode = 0;
    uid_t owner = 0;
};

/// Parses the content of /proc/net/tcp or /proc/net/tcp6.
[[nodiscard]] std::vector<tcp_socket> parse_socket_table(std::string_view content);

/// Returns the sockets of all programs in the network namespace of the process.
[[nodiscard]] std::vector<tcp_socket> sockets_in_network_of(pid_t process);

[[nodiscard]] bool is_loopback(std::string_view host);

} // namespace conclave
