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
    open_all(configured.listeners, plain_entrance());
    plain_endpoints_ = local_endpoints_;
    open_all(configured.secure_listeners, tls_acceptor::entrance::tls);
    for (const tenant_listener& each : configured.tenant_listeners) {
        const std::size_t first = doors_.size();
        open_all({each.at}, std::nullopt);
        for (const std::unique_ptr<door>& opened : std::span{doors_}.subspan(first)) {
            opened->tenant = each.tenant;
        }
    }
}

std::optional<tls_acceptor::entrance> client_listener::plain_entrance() const {
    const bool is_unified = settings_.tls && settings_.tls->unifies_ports;
    return is_unified ? std::optional{tls_acceptor::entrance::either} : std::nullopt;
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
        const door& opened = open(endpoint, has_v4_at(endpoints, endpoint.port()), tls);
        local_endpoints_.push_back(opened.acceptor.local_endpoint());
    }
}

client_listener::door& client_listener::open(
    const tcp::endpoint& at, bool is_v6_only, std::optional<tls_acceptor::entrance> tls
) {
    auto added = std::make_unique<door>(shards_.front()->context(), tls);
    tcp_acceptor& acceptor = added->acceptor;
    const int backlog = settings_.listen_backlog < 0 ? asio::socket_base::max_listen_connections
                                                     : settings_.listen_backlog;
    const auto& take = settings_.take_open_listener;
    try {
        if (const int opened = take ? take({at.address().to_string(), at.port()}) : -1;
            opened >= 0) {
            acceptor.assign(at.protocol(), opened);
        } else {
            acceptor.open(at.protocol());
            acceptor.set_option(tcp_acceptor::reuse_address{true});
            if (at.address().is_v6()) {
                // One socket may serve both families, unless another one is to have the older.
                acceptor.set_option(asio::ip::v6_only{is_v6_only});
            }
            acceptor.bind(at);
        }
        acceptor.listen(backlog);
        acceptor.non_blocking(true);
    } catch (const boost::system::system_error& failed) {
        throw std::runtime_error{
            fmt::format("cannot listen on {}: {}", endpoint_text(at), failed.code().message())};
    }
    return *doors_.emplace_back(std::move(added));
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
        start(*each);
    }
    is_started_ = true;
    announce(std::exchange(announced_port_, 0));
}

void client_listener::start(door& at) {
    log(log_level::info,
        "listening for {} address={} tls={}",
        at.tenant.empty() ? settings_.client_name
                          : settings_.client_name + " of tenant " + at.tenant,
        at.file.path().empty() ? endpoint_text(at.acceptor.local_endpoint()) : at.file.path(),
        !at.tls                                    ? "no"
        : at.tls == tls_acceptor::entrance::either ? "possible"
                                                   : "yes");
    wait(at);
}

void client_listener::announce(std::uint16_t port) {
    if (std::exchange(announced_port_, port) == port || !is_started_ || is_stopped_) {
        return;
    }
    for (const std::unique_ptr<door>& each : doors_) {
        if (each->is_announced) {
            error_code ignored; // the descriptor is gone in any case
            each->acceptor.close(ignored);
        }
    }
    const auto has_port = [port](const tcp::endpoint& each) {
        return each.port() == port;
    };
    if (port == 0 || std::ranges::any_of(local_endpoints_, has_port)) {
        return;
    }
    for (const tcp::endpoint& each : plain_endpoints_) {
        try {
            const bool is_v6_only = has_v4_at(plain_endpoints_, each.port());
            door& opened = open({each.address(), port}, is_v6_only, plain_entrance());
            opened.is_announced = true;
            start(opened);
        } catch (const std::runtime_error& problem) {
            log(log_level::error,
                "{}. /zookeeper/config names that port for this server: free it and restart the "
                "server, or choose another one with reconfig",
                problem.what());
        }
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
    if (!at.acceptor.is_open()) {
        return;
    }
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
        stream_socket plain{std::move(socket), nullptr, std::move(lease)};
        plain.set_tenant(at.tenant);
        start_connection_(std::move(plain), peer, shard);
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
