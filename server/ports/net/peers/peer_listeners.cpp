#include "server/ports/net/peers/peer_listeners.hpp"

#include "server/ports/net/peers/add_once.hpp"
#include "server/ports/net/sockets/resolve.hpp"

#include <conclave/log_line.hpp>

#include <boost/asio/error.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace conclave::net {

namespace {

/// Somebody else has the port, or this process may not use it. Another attempt helps where the
/// process before has not ended yet.
bool is_taken(const error_code& failed) {
    return failed == asio::error::address_in_use || failed == asio::error::access_denied;
}

std::string problem_text(const std::string& at, const error_code& failed) {
    std::string text =
        fmt::format("cannot listen for other servers on {}: {}", at, failed.message());
    if (failed == boost::system::errc::address_not_available) {
        text += ". This machine does not have the address now; check that this server has the "
                "right id or name. If the other servers reach it through address translation "
                "(NAT), set quorumListenOnAllIPs=true";
    }
    return text;
}

} // namespace

peer_listeners::peer_listeners(
    asio::io_context& context,
    const peer_network_settings& configured,
    peer_listener::accepted on_accepted
)
    : context_(context)
    , limits_(configured.limits)
    , attempt_count_max_(configured.listen_attempt_count_max)
    , on_accepted_(std::move(on_accepted))
    , complaints_(configured.limits.complaint_interval)
    , retry_(context) {}

void peer_listeners::set(const std::vector<listen_address>& at) {
    const std::vector<place_pointer> before = std::exchange(places_, {});
    std::vector<place_pointer> added;
    for (const listen_address& each : at) {
        const auto is_same = [&each](const place_pointer& one) {
            return one->at == each;
        };
        if (std::any_of(places_.begin(), places_.end(), is_same)) {
            continue;
        }
        const auto known = std::find_if(before.begin(), before.end(), is_same);
        places_.push_back(known == before.end() ? std::make_shared<place>() : *known);
        if (known == before.end()) {
            places_.back()->at = each;
            added.push_back(places_.back());
        }
    }
    for (const place_pointer& each : added) {
        try_to_listen(each);
    }
    on_tried();
}

void peer_listeners::stop() {
    is_stopped_ = true;
    on_accepted_ = nullptr;
    for (const place_pointer& each : places_) {
        each->lookup.reset();
    }
    retry_.cancel();
    for (const listener_pointer& each : listeners_) {
        each->stop();
    }
    listeners_.clear();
    places_.clear();
}

// ---- one attempt ----

void peer_listeners::try_to_listen(const place_pointer& which) {
    if (which->at.is_path()) {
        return listen_on_path(*which);
    }
    if (const auto literal = literal_endpoint(which->at)) {
        return listen_on(*which, {*literal});
    }
    // A socket for all addresses takes those of any name.
    for (const listener_pointer& each : listeners_) {
        const tcp::endpoint open = each->local_endpoint();
        if (open.address().is_unspecified() && open.port() == which->at.port) {
            which->listeners = {each};
            which->problem.clear();
            return;
        }
    }
    look_up(which);
}

/// A name server may take long to answer, or never do.
void peer_listeners::look_up(const place_pointer& which) {
    const auto take =
        [this, &wanted = *which](const error_code& failed, const name_lookup::results& found) {
            wanted.lookup.reset();
            if (failed) {
                wanted.problem = unknown_name_text(wanted.at, failed);
            } else {
                listen_on(wanted, endpoints_of(found));
            }
            on_tried();
        };
    if (!which->lookup) {
        which->lookup = std::make_unique<name_lookup>(
            context_, which->at.host, which->at.port, tcp::resolver::passive, take
        );
    }
}

void peer_listeners::listen_on(place& which, const std::vector<tcp::endpoint>& found) {
    which.problem.clear();
    bool is_one_taken = false;
    for (const tcp::endpoint& each : found) {
        if (const error_code failed = add_listener(which, each)) {
            which.problem = problem_text(endpoint_text(each), failed);
            is_one_taken = is_one_taken || is_taken(failed);
        }
    }
    which.taken_count = is_one_taken ? which.taken_count + 1 : 0;
}

void peer_listeners::listen_on_path(place& which) {
    const auto opened = std::make_shared<peer_listener>(context_, on_accepted_);
    const error_code failed = opened->start(which.at.host);
    which.problem = failed ? problem_text(which.at.host, failed) : "";
    which.taken_count = failed ? which.taken_count + 1 : 0;
    if (!failed) {
        which.listeners = {listeners_.emplace_back(opened)};
    }
}

error_code peer_listeners::add_listener(place& which, const tcp::endpoint& at) {
    for (const listener_pointer& each : listeners_) {
        if (each->covers(at)) {
            add_once(which.listeners, each);
            return {};
        }
    }
    // The system takes a port for all addresses only after those for single ones are gone.
    const std::vector<listener_pointer> narrower = in_the_way_of(at);
    std::vector<tcp::endpoint> closed;
    for (const listener_pointer& each : narrower) {
        closed.push_back(each->local_endpoint());
        each->stop();
    }
    error_code failed;
    const listener_pointer opened = open(at, failed);
    for (std::size_t index = 0; index < narrower.size(); ++index) {
        error_code ignored; // the port was this server's a moment ago
        replace(narrower[index], opened ? opened : open(closed[index], ignored));
    }
    if (opened) {
        add_once(which.listeners, opened);
    }
    return failed;
}

/// Null if that fails.
peer_listeners::listener_pointer peer_listeners::open(tcp::endpoint at, error_code& failed) {
    auto opened = std::make_shared<peer_listener>(context_, on_accepted_);
    failed = opened->start(at);
    if (failed == asio::error::address_family_not_supported && at.address().is_unspecified()) {
        at.address(asio::ip::address_v4::any()); // all addresses that there are without IPv6
        opened = std::make_shared<peer_listener>(context_, on_accepted_);
        failed = opened->start(at);
    }
    if (failed) {
        return nullptr;
    }
    listeners_.push_back(opened);
    return opened;
}

/// Own sockets for fewer addresses that keep one for all from being opened.
std::vector<peer_listeners::listener_pointer> peer_listeners::in_the_way_of(const tcp::endpoint& at
) const {
    std::vector<listener_pointer> found;
    if (!at.address().is_unspecified()) {
        return found;
    }
    for (const listener_pointer& each : listeners_) {
        const tcp::endpoint open = each->local_endpoint();
        if (open.port() == at.port() && (at.address().is_v6() || open.address().is_v4())) {
            found.push_back(each);
        }
    }
    return found;
}

/// In all places that `old` has served. `by` may be null.
void peer_listeners::replace(const listener_pointer& old, const listener_pointer& by) {
    std::erase(listeners_, old);
    for (const place_pointer& each : places_) {
        if (std::erase(each->listeners, old) != 0 && by != nullptr) {
            add_once(each->listeners, by);
        }
    }
}

// ---- after an attempt ----

void peer_listeners::on_tried() {
    has_listened_ = has_listened_ || is_reachable();
    close_unwanted();
    log_problems();
    give_up_taken_ports();
    try_again_later();
}

void peer_listeners::close_unwanted() {
    if (!is_reachable()) {
        return;
    }
    std::erase_if(listeners_, [this](const listener_pointer& open) {
        const bool is_wanted =
            std::any_of(places_.begin(), places_.end(), [&open](const place_pointer& each) {
                return std::find(each->listeners.begin(), each->listeners.end(), open) !=
                       each->listeners.end();
            });
        if (!is_wanted) {
            open->stop();
        }
        return !is_wanted;
    });
}

/// A failure that passes by itself, as at the start of a container, gives no warning.
void peer_listeners::log_problems() {
    const clock::time_point now = clock::now();
    for (const place_pointer& each : places_) {
        if (!each->problem.empty() && each->problem != each->logged_problem) {
            complaints_.log(
                log_level::info, "not listening for servers yet: " + each->problem, now
            );
        }
        each->logged_problem = each->problem;
    }
    const std::string lasting = trouble();
    if (lasting.empty()) {
        warning_due_ = {};
    } else if (warning_due_ == clock::time_point{}) {
        warning_due_ = now + limits_.listen_warning_delay;
    } else if (now >= warning_due_) {
        warning_due_ = now + limits_.listen_warning_delay;
        log(log_level::warning, "other servers cannot connect to this one yet: {}", lasting);
    }
}

void peer_listeners::give_up_taken_ports() const {
    if (has_listened_ || attempt_count_max_ == 0) {
        return;
    }
    for (const place_pointer& each : places_) {
        if (each->taken_count >= attempt_count_max_) {
            throw std::runtime_error{fmt::format(
                "{} (attempts: {}). Free the port, or configure another one in the server lines "
                "or in --listen-peer-urls",
                each->problem,
                each->taken_count
            )};
        }
    }
}

void peer_listeners::try_again_later() {
    if (is_complete()) {
        retry_.cancel();
        return;
    }
    constexpr int patience = 10;
    retry_.expires_after(is_reachable() ? patience * limits_.listen_pause : limits_.listen_pause);
    retry_.async_wait([self = shared_from_this()](error_code cancelled) {
        if (cancelled || self->is_stopped_) {
            return;
        }
        for (const place_pointer& each : self->places_) {
            if (!each->problem.empty() || each->listeners.empty()) {
                self->try_to_listen(each);
            }
        }
        self->on_tried();
    });
}

// ---- queries ----

std::vector<tcp::endpoint> peer_listeners::local_endpoints() const {
    std::vector<tcp::endpoint> all;
    for (const listener_pointer& each : listeners_) {
        all.push_back(each->local_endpoint());
    }
    return all;
}

std::string peer_listeners::trouble() const {
    if (places_.empty() || is_reachable()) {
        return {};
    }
    for (const place_pointer& each : places_) {
        if (!each->problem.empty()) {
            return each->problem;
        }
    }
    const listen_address& first = places_.front()->at;
    return fmt::format(
        "cannot listen for other servers on {}:{}: the name has not been resolved yet",
        first.host,
        first.port
    );
}

bool peer_listeners::is_reachable() const {
    return std::any_of(places_.begin(), places_.end(), [](const place_pointer& each) {
        return !each->listeners.empty();
    });
}

bool peer_listeners::is_complete() const {
    return std::all_of(places_.begin(), places_.end(), [](const place_pointer& each) {
        return each->problem.empty() && !each->listeners.empty();
    });
}

} // namespace conclave::net
