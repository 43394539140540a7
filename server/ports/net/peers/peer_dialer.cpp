#include "server/ports/net/peers/peer_dialer.hpp"

#include "server/ports/net/sockets/resolve.hpp"
#include "server/ports/net/sockets/unix_socket.hpp"

#include <boost/asio/error.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace conclave::net {

peer_dialer::peer_dialer(
    asio::io_context& context, server_id peer, const peer_limits& limits, peer_dialer_owner& owner
)
    : owner_(owner)
    , peer_(peer)
    , limits_(limits)
    , pause_(limits.dial_pause_min)
    , context_(context)
    , socket_(context)
    , timer_(context) {}

void peer_dialer::set_endpoints(const std::vector<peer_endpoint>& endpoints) {
    if (endpoints == endpoints_) {
        return;
    }
    endpoints_ = endpoints;
    leads_elsewhere_ = false;
    ways_.clear();
    to_dial_.clear();
    for (const peer_endpoint& each : endpoints) {
        ways_.push_back(std::make_shared<way>(way{each, {}, nullptr}));
    }
    if (phase_ != phase::resting && phase_ != phase::stopped && phase_ != phase::shaking) {
        pause_ = limits_.dial_pause_min;
        dial();
    }
}

void peer_dialer::dial() {
    give_up_attempt();
    to_dial_.clear();
    at_ = 0;
    has_refusal_ = false;
    has_other_failure_ = false;
    next_endpoint();
}

void peer_dialer::on_handshake_failed() {
    if (phase_ == phase::shaking) {
        has_other_failure_ = true;
        next_address();
    }
}

void peer_dialer::on_link_up() {
    give_up_attempt();
    phase_ = phase::resting;
}

void peer_dialer::on_link_lost(std::chrono::steady_clock::duration lasted) {
    for (const std::shared_ptr<way>& each : ways_) {
        each->known.confirm();
    }
    if (lasted >= limits_.dial_pause_max) {
        pause_ = limits_.dial_pause_min;
        dial();
    } else {
        // A link that ends as soon as it begins must not be made again and again in a hurry.
        pause();
    }
}

void peer_dialer::stop() {
    give_up_attempt();
    phase_ = phase::stopped;
    for (const std::shared_ptr<way>& each : ways_) {
        each->lookup.reset();
    }
}

// ---- one round ----

/// Goes on with the endpoint `at_`, if there is one.
void peer_dialer::next_endpoint() {
    if (at_ < ways_.size()) {
        return resolve();
    }
    pause();
    if (has_refusal_ && !has_other_failure_) {
        owner_.on_dial_refused(peer_);
    }
}

void peer_dialer::resolve() {
    const peer_endpoint& to = ways_[at_]->to;
    if (!to.socket_path.empty()) {
        phase_ = phase::connecting;
        // The owner expects no result within its own call.
        return wait({}, [failed = connect_to_path(socket_, to.socket_path)](peer_dialer& me) {
            me.on_connected(failed, unix_endpoint());
        });
    }
    error_code is_name;
    const asio::ip::address literal = asio::ip::make_address(to.host, is_name);
    if (!is_name) {
        to_dial_ = {{literal, to.port}};
        return next_address();
    }
    phase_ = phase::resolving;
    if (!ways_[at_]->lookup) {
        look_up(*ways_[at_]);
    }
    wait(limits_.resolve_timeout, [](peer_dialer& me) { me.on_resolved(asio::error::timed_out); });
}

/// An answer that comes too late for this round serves the next one.
void peer_dialer::look_up(way& which) {
    const auto take = [this, &which](const error_code& failed, const name_lookup::results& found) {
        const auto self = shared_from_this(); // the owner may let it go
        which.lookup.reset();
        which.known.on_lookup(
            failed, {found.begin(), found.end()}, std::chrono::steady_clock::now()
        );
        if (phase_ == phase::resolving && ways_[at_].get() == &which) {
            on_resolved(failed);
        }
    };
    which.lookup = std::make_unique<name_lookup>(
        context_, which.to.host, which.to.port, tcp::resolver::flags{}, take
    );
}

void peer_dialer::on_resolved(const error_code& failed) {
    give_up_attempt();
    const way& found = *ways_[at_];
    if (failed) {
        has_other_failure_ = true;
        owner_.on_dial_failed(
            peer_,
            fmt::format("{}:{}", found.to.host, found.to.port),
            failed == asio::error::timed_out
                ? "the name was not resolved in time"
                : fmt::format("the name is not known ({})", failed.message())
        );
    }
    to_dial_.assign(found.known.addresses().begin(), found.known.addresses().end());
    next_address();
}

void peer_dialer::next_address() {
    if (to_dial_.empty()) {
        ++at_;
        return next_endpoint();
    }
    const tcp::endpoint to = to_dial_.front();
    to_dial_.pop_front();
    connect(to);
}

void peer_dialer::connect(const tcp::endpoint& to) {
    phase_ = phase::connecting;
    leads_elsewhere_ =
        leads_elsewhere_ || !(to.address().is_loopback() || to.address().is_unspecified());
    socket_.async_connect(
        to,
        [self = shared_from_this(), attempt = attempt_, to](error_code failed) {
            if (self->attempt_ == attempt) {
                self->on_connected(failed, to);
            }
        }
    );
    wait(limits_.connect_timeout, [to](peer_dialer& me) {
        me.on_connected(asio::error::timed_out, to);
    });
}

void peer_dialer::on_connected(error_code failed, const tcp::endpoint& to) {
    const std::string& path = ways_[at_]->to.socket_path;
    error_code gone; // then it cannot be used either, as will be found
    if (!failed && path.empty() && socket_.local_endpoint(gone) == to) {
        // Nobody listens there; the system has connected the socket with itself.
        failed = asio::error::connection_refused;
    }
    if (failed) {
        give_up_attempt();
        (failed == asio::error::connection_refused ? has_refusal_ : has_other_failure_) = true;
        owner_.on_dial_failed(peer_, path.empty() ? endpoint_text(to) : path, failed.message());
        return next_address();
    }
    tcp_socket connected = std::exchange(socket_, tcp_socket{socket_.get_executor()});
    give_up_attempt();
    phase_ = phase::shaking;
    owner_.on_connected(ways_[at_]->to, std::move(connected), to);
}

void peer_dialer::pause() {
    const auto longest = pause_.count();
    std::uniform_int_distribution<std::int64_t> jittered{longest / 2, longest};
    pause_ = std::min(2 * pause_, limits_.dial_pause_max);
    give_up_attempt();
    phase_ = phase::pausing;
    wait(std::chrono::milliseconds{jittered(random_)}, [](peer_dialer& me) { me.dial(); });
}

/// Calls it on the dialer when the time is over, unless the attempt is over before.
template <class Handler>
void peer_dialer::wait(std::chrono::milliseconds time, Handler handler) {
    timer_.expires_after(time);
    timer_.async_wait([self = shared_from_this(), attempt = attempt_, handler](error_code) {
        if (self->attempt_ == attempt) {
            handler(*self);
        }
    });
}

void peer_dialer::give_up_attempt() {
    ++attempt_;
    error_code ignored; // the descriptor is gone in any case
    timer_.cancel();
    socket_.close(ignored);
}

} // namespace conclave::net
