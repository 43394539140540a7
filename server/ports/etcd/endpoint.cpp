#include "server/ports/etcd/endpoint.hpp"

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace conclave::etcd {

endpoint::endpoint(
    endpoint_settings configured,
    const std::vector<net::io_shard*>& shards,
    net::asio::io_context& core,
    const std::function<net::asio::io_context&()>& tls,
    call_port& replica
)
    : settings_(std::move(configured))
    , calls_(replica)
    , probe_sessions_(settings_.sessions)
    , stop_timer_(core) {
    probe_sessions_.web.serves_probes_only = true;
    probe_sessions_.web.has_gateway = false;
    open(clients_, settings_.network, settings_.sessions, shards, tls);
    open(probes_, settings_.probes, probe_sessions_, shards, tls);
}

void endpoint::open(
    entrance& which,
    const net::network_settings& network,
    const h2_settings& sessions,
    const std::vector<net::io_shard*>& shards,
    const std::function<net::asio::io_context&()>& tls
) {
    // On any thread of the network.
    const auto release = [&which](const net::asio::ip::address& peer) {
        net::asio::dispatch(which.lanes.front()->shard.context(), [&which, peer] {
            which.listener->release(peer);
        });
    };
    const auto on_closed = [this, release](const net::asio::ip::address& peer) {
        ++counters_.closed;
        release(peer);
    };
    const auto start_connection =
        [this,
         &which](net::stream_socket socket, const net::tcp::endpoint& peer, net::io_shard& shard) {
            let_in(which, std::move(socket), peer, shard);
        };
    for (net::io_shard* const each : shards) {
        which.lanes.push_back(std::make_unique<io_lane>(io_lane{
            *each, sessions, calls_, traffic_, on_closed, {}, {}}));
    }
    if (network.tls) {
        which.tls = std::make_unique<net::tls_acceptor>(
            tls(), *network.tls, counters_, release, start_connection
        );
    }
    which.listener = std::make_unique<net::client_listener>(
        network, shards, counters_, which.tls.get(), start_connection
    );
}

void endpoint::start() {
    net::asio::post(clients_.lanes.front()->shard.context(), [this] {
        clients_.listener->start();
        probes_.listener->start();
    });
}

/// On the thread of the listener, or of TLS.
void endpoint::let_in(
    entrance& through,
    net::stream_socket socket,
    const net::tcp::endpoint& peer,
    net::io_shard& shard
) {
    const auto lane = std::ranges::find_if(through.lanes, [&shard](const auto& each) {
        return &each->shard == &shard;
    });
    const auto added =
        std::make_shared<connection>(std::move(socket), peer, next_number_++, **lane);
    net::asio::dispatch(shard.context(), [added] { added->start(); });
}

void endpoint::stop(std::chrono::milliseconds limit, std::function<void()> when_closed) {
    net::asio::post(clients_.lanes.front()->shard.context(), [this] {
        clients_.listener->stop();
        probes_.listener->stop();
    });
    stop_timer_.expires_after(limit);
    stop_timer_.async_wait([this](net::error_code cancelled) {
        if (!cancelled) {
            calls_.cut_off();
        }
    });
    calls_.stop([this, when_closed = std::move(when_closed)] {
        stop_timer_.cancel();
        when_closed();
    });
}

} // namespace conclave::etcd
