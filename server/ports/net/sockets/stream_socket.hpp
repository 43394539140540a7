/// A connected socket, with or without TLS.
#pragma once

#include "server/ports/net/sockets/asio.hpp"
#include "server/ports/net/sockets/descriptor_budget.hpp"
#include "server/ports/net/sockets/socket_poller.hpp"
#include "server/system/tls/session.hpp"

#include <memory>
#include <optional>
#include <span>

namespace conclave::net {

/// Never blocks: what cannot be done now says `would_block` and is to be tried again when the wait
/// is over. Without TLS it costs one comparison per system call. It may move to another thread
/// until its first wait; from then on it belongs to the thread of its executor.
class stream_socket {
public:
    /// `tls` is null for a plain one; else its handshake is done, and it speaks on this socket.
    /// `lease` is released when the socket is closed.
    explicit stream_socket(
        tcp_socket socket,
        std::unique_ptr<tls::session> tls = nullptr,
        descriptor_budget::lease lease = {}
    );

    stream_socket(stream_socket&& other) noexcept;
    stream_socket& operator=(stream_socket&&) = delete;

    ~stream_socket() { close(); } // NOLINT(bugprone-exception-escape): only without any memory

    /// `eof` when the other side sends nothing more.
    std::size_t read_some(std::span<char> into, error_code& failed);

    /// After `would_block` the next call must offer the same octets again, perhaps more behind
    /// them.
    std::size_t write_some(bytes_view from, error_code& failed);

    /// For a link between servers, which must not wait for clients. Call it before the first wait.
    void set_urgent() { is_urgent_ = true; }

    /// One wait of each kind at a time. `close` ends them with an error.
    void async_wait_readable(socket_poller::handler done);
    void async_wait_writable(socket_poller::handler done);

    /// Tells the other side that nothing more follows.
    void end_output(error_code& failed);

    [[nodiscard]] executor get_executor() { return poller_.get_executor(); }

    void close();

    /// What is not sent yet is lost.
    void abort();

    [[nodiscard]] descriptor_budget::lease& lease() { return lease_; }

    /// For a socket without TLS whose port selects a tenant. The name must outlive the socket.
    void set_tenant(bytes_view name) { tenant_ = name; }

    [[nodiscard]] bool is_encrypted() const { return tls_ != nullptr; }

    /// The tenant that the certificate or the port has selected; empty: `default`. Any thread.
    [[nodiscard]] bytes_view tenant() const {
        return tls_ != nullptr ? bytes_view{tls_->peer_tenant()} : tenant_;
    }

    /// Null without TLS.
    [[nodiscard]] const tls::session* tls() const { return tls_.get(); }

    /// Returns the descriptor if others may send on it: it is open, and has no TLS.
    [[nodiscard]] std::optional<int> plain_descriptor() const {
        return tls_ == nullptr && descriptor_ >= 0 ? std::optional{descriptor_} : std::nullopt;
    }

private:
    void
    async_wait(socket_poller::role as, tcp_socket::wait_type what, socket_poller::handler done);

    socket_poller& poller_;
    int descriptor_;                             ///< negative once it is closed
    std::optional<socket_poller::slot_id> slot_; ///< from the first wait until it is closed
    std::unique_ptr<tls::session> tls_;
    descriptor_budget::lease lease_;
    tcp_socket::wait_type read_wait_ = tcp_socket::wait_read;
    tcp_socket::wait_type write_wait_ = tcp_socket::wait_write;
    bytes_view tenant_;
    bool is_urgent_ = false;
};

} // namespace conclave::net
