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
    : settings_(std::move(configured)), calls_(replica), stop_timer_(core) {
    const auto on_refused = [this](const net::asio::ip::address& peer) {
        release(peer);
    };
    const auto on_closed = [this](const net::asio::ip::address& peer) {
        ++counters_.closed;
        release(peer);
    };
    const auto start_connection =
        [this](net::stream_socket socket, const net::tcp::endpoint& peer, net::io_shard& shard) {
            let_in(std::move(socket), peer, shard);
        };
    for (net::io_shard* const each : shards) {
        lanes_.push_back(std::make_unique<io_lane>(io_lane{
            *each, settings_.sessions, calls_, traffic_, on_closed, {}, {}}));
    }
    if (settings_.network.tls) {
        tls_ = std::make_unique<net::tls_acceptor>(
            tls(), *settings_.network.tls, counters_, on_refused, start_connection
        );
    }
    listener_ = std::make_unique<net::client_listener>(
        settings_.network, shards, counters_, tls_.get(), start_connection
    );
}

void endpoint::start() {
    net::asio::post(lanes_.front()->shard.context(), [this] { listener_->start(); });
}

/// On the thread of the listener, or of TLS.
void endpoint::let_in(
    net::stream_socket socket, const net::tcp::endpoint& peer, net::io_shard& shard
) {
    const auto lane = std::find_if(lanes_.begin(), lanes_.end(), [&shard](const auto& each) {
        return &each->shard == &shard;
    });
    const auto added =
        std::make_shared<connection>(std::move(socket), peer, next_number_++, **lane);
    net::asio::dispatch(shard.context(), [added] { added->start(); });
}

/// Any thread of the network.
void endpoint::release(const net::asio::ip::address& peer) {
    net::asio::dispatch(lanes_.front()->shard.context(), [this, peer] {
        listener_->release(peer);
    });
}

void endpoint::stop(std::chrono::milliseconds limit, std::function<void()> when_closed) {
    net::asio::post(lanes_.front()->shard.context(), [this] { listener_->stop(); });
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
