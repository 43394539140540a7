/// Accepts client connections.
#pragma once

#include "server/ports/net/sockets/admission.hpp"
#include "server/ports/net/sockets/asio.hpp"
#include "server/ports/net/sockets/connection_starter.hpp"
#include "server/ports/net/sockets/io_shard.hpp"
#include "server/ports/net/sockets/settings.hpp"
#include "server/ports/net/sockets/tls_acceptor.hpp"
#include "server/ports/net/sockets/unix_socket.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace conclave::net {

/// Listens on all configured addresses and deals accepted connections out to the shards in turn. A
/// connection beyond a limit is closed at once, without a byte. One for TLS goes through the
/// `tls_acceptor` first. Each takes a place in the `descriptor_budget` of the shards. If the
/// process runs out of descriptors all the same, it waits a little instead of asking again and
/// again.
///
/// Lives on the thread of the first shard, apart from construction.
class client_listener {
public:
    /// Opens the listening sockets; accepts nothing yet. `tls` is null where there is no TLS.
    /// @throws std::runtime_error with a sentence for the operator
    client_listener(
        const network_settings& configured,
        std::vector<io_shard*> shards,
        network_counters& counters,
        tls_acceptor* tls,
        connection_starter start_connection
    );
    client_listener(const client_listener&) = delete;
    client_listener& operator=(const client_listener&) = delete;

    void start();

    /// Also listens on that port, at the addresses of the configured port without TLS. It replaces
    /// the port of the last call. A failure is only logged, because the configured port stays open.
    void announce(std::uint16_t port);

    /// Closes the listening sockets. Accepted connections stay.
    void stop();

    /// A connection that was accepted here is closed.
    void release(const asio::ip::address& peer) { admission_.release(peer); }

    /// Where it listens with TCP. Any thread.
    [[nodiscard]] const std::vector<tcp::endpoint>& local_endpoints() const {
        return local_endpoints_;
    }

private:
    struct door {
        door(asio::io_context& context, std::optional<tls_acceptor::entrance> entrance)
            : acceptor(context), retry(context), tls(entrance) {}

        tcp_acceptor acceptor;
        socket_file file; ///< of a Unix socket
        timer retry;
        std::optional<tls_acceptor::entrance> tls; ///< nothing: for connections without TLS only
        std::string tenant; ///< empty: `default`, unless a certificate selects another one
        bool is_announced = false;
    };

    void open_all(const std::vector<listen_address>& at, std::optional<tls_acceptor::entrance> tls);
    door& open(const tcp::endpoint& at, bool is_v6_only, std::optional<tls_acceptor::entrance> tls);
    void open(const std::string& path, std::optional<tls_acceptor::entrance> tls);
    [[nodiscard]] std::optional<tls_acceptor::entrance> plain_entrance() const;
    void start(door& at);
    void wait(door& at);
    void accept_ready(door& at);
    bool accept_one(door& at);
    void retry_after(door& at, std::chrono::milliseconds pause);
    [[nodiscard]] descriptor_budget::lease admit(const tcp::endpoint& peer);
    void reject(const tcp::endpoint& peer, std::string_view limit);
    void set_options(tcp_socket& socket) const;

    const network_settings& settings_;
    std::vector<io_shard*> shards_;
    network_counters& counters_;
    tls_acceptor* tls_;
    connection_starter start_connection_;
    descriptor_budget& descriptors_;
    admission admission_;
    std::vector<std::unique_ptr<door>>
        doors_; ///< closed ones stay, because handlers may refer to them
    std::vector<tcp::endpoint> plain_endpoints_;
    std::uint16_t announced_port_ = 0;
    std::vector<tcp::endpoint> local_endpoints_;
    std::size_t next_shard_ = 0;
    bool is_started_ = false;
    bool is_stopped_ = false;
};

} // namespace conclave::net
