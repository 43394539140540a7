/// Unix sockets in Asio's objects for TCP. Once connected, the two kinds differ only in their
/// addresses, so all code that reads and writes serves both.
///
/// Asio's `local_endpoint` and `remote_endpoint` throw for a long path: use the functions here.
#pragma once

#include "server/ports/net/sockets/asio.hpp"

#include <string>

namespace conclave::net {

/// The address that stands for both ends of a Unix socket in logs and limits: 127.0.0.1:0.
[[nodiscard]] tcp::endpoint unix_endpoint();

/// These return an IPv4 address without the wrapping of an IPv6 socket.
[[nodiscard]] tcp::endpoint local_end_of(tcp_socket& connected, error_code& failed);
[[nodiscard]] tcp::endpoint remote_end_of(tcp_socket& connected, error_code& failed);

/// Does not block. A missing file counts as a refused connection.
[[nodiscard]] error_code connect_to_path(tcp_socket& closed, const std::string& path);

/// The file of a listening socket. Remove it before the socket is closed: afterwards, the path may
/// belong to another server.
class socket_file {
public:
    socket_file() = default;

    ~socket_file() { remove(); }

    socket_file(const socket_file&) = delete;
    socket_file& operator=(const socket_file&) = delete;

    /// Replaces an empty file, or a socket on which no process listens. Any other file at `path`
    /// gives `address_in_use`.
    [[nodiscard]] error_code listen(tcp_acceptor& closed, const std::string& path);

    void remove();

    /// Empty if there is no file.
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    std::string path_;
};

} // namespace conclave::net
