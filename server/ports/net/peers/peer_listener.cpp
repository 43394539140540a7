#include "server/ports/net/peers/peer_listener.hpp"

#include "server/ports/net/sockets/resolve.hpp"

#include <conclave/log_line.hpp>

#include <boost/asio/ip/v6_only.hpp>

#include <utility>

namespace conclave::net {

namespace {

constexpr std::chrono::milliseconds retry_interval{100};

} // namespace

peer_listener::peer_listener(asio::io_context& context, accepted on_accepted)
    : context_(context)
    , on_accepted_(std::move(on_accepted))
    , acceptor_(context)
    , retry_(context) {}

error_code peer_listener::start(const tcp::endpoint& at) {
    error_code failed;
    acceptor_.open(at.protocol(), failed);
    if (!failed) {
        acceptor_.set_option(tcp_acceptor::reuse_address{true}, failed);
    }
    if (!failed && at.address().is_v6()) {
        acceptor_.set_option(asio::ip::v6_only{false}, failed);
    }
    if (!failed) {
        acceptor_.bind(at, failed);
    }
    if (!failed) {
        acceptor_.listen(asio::socket_base::max_listen_connections, failed);
    }
    if (failed) {
        return failed;
    }
    log(log_level::info, "listening for servers address={}", endpoint_text(local_endpoint()));
    accept();
    return {};
}

error_code peer_listener::start(const std::string& socket_path) {
    const error_code failed = file_.listen(acceptor_, socket_path);
    if (!failed) {
        log(log_level::info, "listening for servers address={}", socket_path);
        accept();
    }
    return failed;
}

void peer_listener::stop() {
    file_.remove();
    is_stopped_ = true;
    on_accepted_ = nullptr;
    error_code ignored; // the descriptor is gone in any case
    acceptor_.close(ignored);
    retry_.cancel();
}

bool peer_listener::covers(const tcp::endpoint& address) const {
    const tcp::endpoint own = local_endpoint();
    if (own == address && address.port() != 0) {
        return true;
    }
    return own.port() == address.port() && own.address().is_unspecified() &&
           (own.address().is_v6() || address.address().is_v4());
}

void peer_listener::accept() {
    acceptor_.async_accept(
        context_,
        [self = shared_from_this()](error_code failed, tcp_socket socket) {
            if (!self->is_stopped_) {
                self->on_accept(failed, std::move(socket));
            }
        }
    );
}

void peer_listener::on_accept(const error_code& failed, tcp_socket socket) {
    if (failed) {
        log(log_level::error,
            "server connection not accepted reason=\"{}\" retry_ms={}",
            failed.message(),
            retry_interval.count());
        return retry_later();
    }
    error_code gone;
    const tcp::endpoint remote = remote_end_of(socket, gone);
    if (!gone) {
        on_accepted_(std::move(socket), remote);
    }
    // The call may have stopped everything.
    if (!is_stopped_) {
        accept();
    }
}

void peer_listener::retry_later() {
    retry_.expires_after(retry_interval);
    retry_.async_wait([self = shared_from_this()](error_code cancelled) {
        if (!cancelled && !self->is_stopped_) {
            self->accept();
        }
    });
}

} // namespace conclave::net
