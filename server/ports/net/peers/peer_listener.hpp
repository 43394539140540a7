/// Accepts connections of other servers at one address.
#pragma once

#include "server/ports/net/sockets/asio.hpp"
#include "server/ports/net/sockets/unix_socket.hpp"

#include <functional>
#include <memory>

namespace conclave::net {

/// Listens on one address and hands over what it accepts. When the process runs out of descriptors,
/// it waits a little instead of asking again and again.
///
/// One thread; kept alive by what it waits for. Calls nobody after `stop`.
class peer_listener final : public std::enable_shared_from_this<peer_listener> {
public:
    using accepted = std::function<void(tcp_socket, const tcp::endpoint&)>;

    peer_listener(asio::io_context& context, accepted on_accepted);
    peer_listener(const peer_listener&) = delete;
    peer_listener& operator=(const peer_listener&) = delete;

    /// Binds and accepts from now on; at `::` the socket takes IPv4 as well. To be called once: a
    /// listener that has failed is of no further use.
    [[nodiscard]] error_code start(const tcp::endpoint& at);
    [[nodiscard]] error_code start(const std::string& socket_path);

    /// Closes the listening socket.
    void stop();

    /// True if connections to that address arrive here. Port 0 stands for any free port, which is
    /// another one each time, and so is never covered.
    [[nodiscard]] bool covers(const tcp::endpoint& address) const;

    /// Precondition: `start` has succeeded, and `stop` was not called.
    [[nodiscard]] tcp::endpoint local_endpoint() const {
        return file_.path().empty() ? acceptor_.local_endpoint() : unix_endpoint();
    }

private:
    void accept();
    void on_accept(const error_code& failed, tcp_socket socket);
    void retry_later();

    asio::io_context& context_;
    accepted on_accepted_;
    tcp_acceptor acceptor_;
    socket_file file_; ///< of a Unix socket
    timer retry_;
    bool is_stopped_ = false;
};

} // namespace conclave::net
