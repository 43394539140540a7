#include "server/ports/net/sockets/client_listener.hpp"

#include "server/ports/net/sockets/resolve.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <netinet/tcp.h>
#include <stdexcept>
#include <utility>

namespace conclave::net {

namespace {

/// How many connections are accepted before everybody else gets a turn.
constexpr int accept_count_max = 64;

/// For evicted connections to close.
constexpr std::chrono::milliseconds eviction_pause{1};

/// Errors of accept that a moment later may be gone, and that come at once if one asks again.
bool is_out_of_resources(const error_code& failed) {
    return failed == asio::error::no_descriptors ||
           failed == boost::system::errc::too_many_files_open_in_system ||
           failed == asio::error::no_buffer_space || failed == asio::error::no_memory;
}

} // namespace

client_listener::client_listener(
    const network_settings& configured,
    std::vector<io_shard*> shards,
    network_counters& counters,
    tls_acceptor* tls,
    connection_starter start_connection
)
    : settings_(configured)
    , shards_(std::move(shards))
    , counters_(counters)
    , tls_(tls)
    , start_connection_(std::move(start_connection))
    , descriptors_(*shards_.front()->budgets().descriptors)
    , admission_(configured.connection_count_max, configured.connection_count_max_per_address) {
    using entrance = tls_acceptor::entrance;
    const bool is_unified = configured.tls && configured.tls->unifies_ports;
    open_all(configured.listeners, is_unified ? std::optional{entrance::either} : std::nullopt);
    open_all(configured.secure_listeners, entrance::tls);
}

void client_listener::open_all(
    const std::vector<listen_address>& at, std::optional<tls_acceptor::entrance> tls
) {
    std::vector<listen_address> for_tcp;
    for (const listen_address& each : at) {
        each.is_path() ? open(each.host, tls) : for_tcp.push_back(each);
    }
    const std::vector<tcp::endpoint> endpoints = resolve(shards_.front()->context(), for_tcp);
    for (const tcp::endpoint& endpoint : endpoints) {
        open(endpoint, has_v4_at(endpoints, endpoint.port()), tls);
    }
}

void client_listener::open(
    const tcp::endpoint& at, bool is_v6_only, std::optional<tls_acceptor::entrance> tls
) {
    auto added = std::make_unique<door>(shards_.front()->context(), tls);
    tcp_acceptor& acceptor = added->acceptor;
    const int backlog = settings_.listen_backlog < 0 ? asio::socket_base::max_listen_connections
                                                     : settings_.listen_backlog;
    try {
        acceptor.open(at.protocol());
        acceptor.set_option(tcp_acceptor::reuse_address{true});
        if (at.address().is_v6()) {
            // One socket may serve both families, unless another one is to have the older.
            acceptor.set_option(asio::ip::v6_only{is_v6_only});
        }
        acceptor.bind(at);
        acceptor.listen(backlog);
        acceptor.non_blocking(true);
        local_endpoints_.push_back(acceptor.local_endpoint());
    } catch (const boost::system::system_error& failed) {
        throw std::runtime_error{
            fmt::format("cannot listen on {}: {}", endpoint_text(at), failed.code().message())};
    }
    doors_.push_back(std::move(added));
}

void client_listener::open(const std::string& path, std::optional<tls_acceptor::entrance> tls) {
    door& added = *doors_.emplace_back(std::make_unique<door>(shards_.front()->context(), tls));
    if (const error_code failed = added.file.listen(added.acceptor, path)) {
        throw std::runtime_error{fmt::format("cannot listen on {}: {}", path, failed.message())};
    }
    added.acceptor.non_blocking(true);
}

void client_listener::start() {
    for (const std::unique_ptr<door>& each : doors_) {
        log(log_level::info,
            "listening for {} address={} tls={}",
            settings_.client_name,
            each->file.path().empty() ? endpoint_text(each->acceptor.local_endpoint())
                                      : each->file.path(),
            !each->tls                                    ? "no"
            : each->tls == tls_acceptor::entrance::either ? "possible"
                                                          : "yes");
        wait(*each);
    }
}

void client_listener::stop() {
    is_stopped_ = true;
    for (const std::unique_ptr<door>& each : doors_) {
        error_code ignored; // the descriptor is gone in any case
        each->file.remove();
        each->acceptor.close(ignored);
        each->retry.cancel();
    }
}

void client_listener::wait(door& at) {
    at.acceptor.async_wait(tcp_acceptor::wait_read, [this, &at](error_code failed) {
        if (!failed && !is_stopped_) {
            accept_ready(at);
        }
    });
}

void client_listener::accept_ready(door& at) {
    for (int count = 0; count < accept_count_max; ++count) {
        if (!accept_one(at)) {
            return;
        }
    }
    wait(at);
}

/// @return false if the next one must be waited for, which is then arranged.
bool client_listener::accept_one(door& at) {
    if (descriptors_.must_wait()) {
        retry_after(at, eviction_pause);
        return false;
    }
    io_shard& shard = *shards_[next_shard_];
    tcp_socket socket{at.tls ? tls_->context() : shard.context()};
    tcp::endpoint peer = unix_endpoint();
    error_code failed;
    if (at.file.path().empty()) {
        at.acceptor.accept(socket, peer, failed);
    } else {
        at.acceptor.accept(socket, failed);
    }
    if (failed == asio::error::would_block) {
        wait(at);
        return false;
    }
    if (is_out_of_resources(failed)) {
        shards_.front()->report(
            log_level::error,
            "connection not accepted reason=\"{}\" retry_ms={}",
            failed.message(),
            settings_.accept_retry_interval.count()
        );
        retry_after(at, settings_.accept_retry_interval);
        return false;
    }
    if (failed) {
        return true; // the error belongs to one connection that was given up before it was accepted
    }
    next_shard_ = (next_shard_ + 1) % shards_.size();
    peer = unwrapped(peer);
    descriptor_budget::lease lease = admit(peer);
    if (!lease) {
        return true;
    }
    set_options(socket);
    if (at.tls) {
        tls_->accept(std::move(socket), std::move(lease), peer, shard, *at.tls);
    } else {
        start_connection_(stream_socket{std::move(socket), nullptr, std::move(lease)}, peer, shard);
    }
    return true;
}

void client_listener::retry_after(door& at, std::chrono::milliseconds pause) {
    at.retry.expires_after(pause);
    at.retry.async_wait([this, &at](error_code cancelled) {
        if (!cancelled && !is_stopped_) {
            accept_ready(at);
        }
    });
}

/// @return an empty lease if a limit forbids the connection
descriptor_budget::lease client_listener::admit(const tcp::endpoint& peer) {
    using verdict = admission::verdict;
    const auto now = std::chrono::steady_clock::now();
    const verdict found = admission_.admit(peer.address());
    if (found == verdict::too_many && settings_.replaces_silent_connections &&
        descriptors_.try_evict_silent(this, now)) {
        admission_.add(peer.address());
    } else if (found != verdict::admitted) {
        reject(peer, found == verdict::too_many ? settings_.count_max_key : "maxClientCnxns");
        return {};
    }
    descriptor_budget::lease lease = descriptors_.admit(this, peer.address(), now);
    if (lease) {
        ++counters_.accepted;
    } else {
        admission_.release(peer.address());
        reject(
            peer,
            fmt::format(
                "the clients' share of the limit of open files ({} connections)",
                descriptors_.count_max()
            )
        );
    }
    return lease;
}

void client_listener::reject(const tcp::endpoint& peer, std::string_view limit) {
    ++counters_.rejected;
    shards_.front()->report(
        log_level::warning,
        "connection rejected peer={} reason=\"{} is reached\"",
        endpoint_text(peer),
        limit
    );
}

void client_listener::set_options(tcp_socket& socket) const {
    error_code ignored; // a connection that breaks now is found broken by its first read
    socket.non_blocking(true, ignored);
    socket.set_option(tcp::no_delay{true}, ignored);
    if (settings_.tcp_keep_alive) {
        socket.set_option(tcp_socket::keep_alive{true}, ignored);
    }
    if (const auto seconds = static_cast<int>(settings_.keep_alive_interval.count()); seconds > 0) {
        for (const int option : {TCP_KEEPIDLE, TCP_KEEPINTVL}) {
            ::setsockopt(socket.native_handle(), IPPROTO_TCP, option, &seconds, sizeof seconds);
        }
    }
}

} // namespace conclave::net
