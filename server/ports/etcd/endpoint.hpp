/// The port for etcd clients.
#pragma once

#include "server/ports/etcd/call_dispatcher.hpp"
#include "server/ports/etcd/connection.hpp"
#include "server/ports/etcd/h2_session.hpp"
#include "server/ports/net/sockets/client_listener.hpp"
#include "server/ports/net/sockets/settings.hpp"
#include "server/ports/net/sockets/tls_acceptor.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace conclave::etcd {

struct endpoint_settings {
    net::network_settings
        network; ///< `io_threads` and `common` have no effect: the threads are given
    h2_settings sessions;
    /// Listeners that serve only /metrics and the health checks, with HTTP/1.1.
    net::network_settings probes{};
};

/// Listens, and joins the parts of the port: connections on the network threads, the dispatcher on
/// the core thread.
///
/// Core thread, except where said. To be destroyed when none of the threads runs any more.
class endpoint {
public:
    /// Opens the listening sockets; reads the keys, if there is TLS. `tls`: the loop for
    /// handshakes; not used without TLS. `core` and `replica` must outlive it.
    /// @throws std::runtime_error with a sentence for the operator
    endpoint(
        endpoint_settings configured,
        const std::vector<net::io_shard*>& shards,
        net::asio::io_context& core,
        const std::function<net::asio::io_context&()>& tls,
        call_port& replica
    );
    endpoint(const endpoint&) = delete;
    endpoint& operator=(const endpoint&) = delete;

    /// Begins to accept connections.
    void start();

    /// To be called after each batch of the core, also without answers.
    void deliver(std::vector<kv::call_output> answers) { calls_.deliver(std::move(answers)); }

    /// While the server is unavailable, gRPC clients are asked to leave, and new ones get no
    /// handshake: a balancing client sends calls over every connection that has one.
    void set_available(bool is_available) { calls_.set_available(is_available); }

    void cut_off(std::uint32_t connection) { calls_.cut_off(connection); }

    /// Closes the listeners, lets calls finish and asks clients to leave; cuts them off after
    /// `limit`.
    /// Calls `when_closed` once.
    void stop(std::chrono::milliseconds limit, std::function<void()> when_closed);

    /// Where it listens. Any thread.
    [[nodiscard]] const std::vector<net::tcp::endpoint>& local_endpoints() const {
        return clients_.listener->local_endpoints();
    }

    /// Any thread.
    [[nodiscard]] const net::network_counters& counters() const { return counters_; }

    /// Any thread.
    [[nodiscard]] const traffic_counters& traffic() const { return traffic_; }

    /// Has the counts of calls and health checks. Any thread.
    [[nodiscard]] const web_settings& web() const { return settings_.sessions.web; }

    [[nodiscard]] std::size_t connection_count() const { return calls_.connection_count(); }

private:
    /// Listeners that serve the same.
    struct entrance {
        std::vector<std::unique_ptr<io_lane>> lanes; ///< the listener lives on the first
        std::unique_ptr<net::tls_acceptor> tls;      ///< null without TLS
        std::unique_ptr<net::client_listener> listener;
    };

    void open(
        entrance& which,
        const net::network_settings& network,
        const h2_settings& sessions,
        const std::vector<net::io_shard*>& shards,
        const std::function<net::asio::io_context&()>& tls
    );
    void let_in(
        entrance& through,
        net::stream_socket socket,
        const net::tcp::endpoint& peer,
        net::io_shard& shard
    );

    const endpoint_settings settings_;
    net::network_counters counters_;
    traffic_counters traffic_;
    call_dispatcher calls_;
    h2_settings probe_sessions_;
    std::atomic<std::uint32_t> next_number_{1};
    entrance clients_;
    entrance probes_;
    net::timer stop_timer_;
};

} // namespace conclave::etcd
