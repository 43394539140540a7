// What a `peer_network` counts, logs and remembers of what went wrong, and what it tells of itself.
#include "server/ports/net/peers/peer_network.hpp"
#include "server/ports/net/sockets/resolve.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace conclave::net {

namespace {

using kind = peer_failure::kind;

bool is_refusal(const peer_failure& why) {
    return why.what == kind::refused_here || why.what == kind::refused_there;
}

/// Two connections of one pair have met, as they do all the time.
bool is_harmless(const peer_failure& why) {
    return is_refusal(why) && why.code == refusal_code::already_linked;
}

/// `absence` is the level for a server that is not there.
log_level level_of(const peer_connection& which, const peer_failure& why, log_level absence) {
    if (is_harmless(why)) {
        return log_level::debug;
    }
    if (is_refusal(why) && why.code != refusal_code::unlisted) {
        // Somebody has made a mistake, and it does not go away by itself.
        return log_level::error;
    }
    if (why.what == kind::ended) {
        // One who dials in may only look whether the port is open, or was faster elsewhere.
        return which.side() == peer_side::acceptor ? log_level::debug : absence;
    }
    return log_level::warning;
}

const char* event_of(const peer_failure& why) {
    switch (why.what) {
    case kind::refused_here:
        return "server refused";
    case kind::refused_there:
        return "refused by server";
    default:
        return "server connection failed";
    }
}

/// The port of one who dials is new each time, and would make every line a new one.
std::string address_of(const peer_connection& which) {
    return which.side() == peer_side::dialer ? endpoint_text(which.remote())
                                             : which.remote().address().to_string();
}

} // namespace

void peer_network::count(const peer_failure& why) {
    switch (why.what) {
    case kind::refused_here:
        counters_.refused_here += is_harmless(why) ? 0 : 1;
        break;
    case kind::refused_there:
        counters_.refused_there += is_harmless(why) ? 0 : 1;
        break;
    case kind::not_secured:
        ++counters_.not_secured;
        break;
    case kind::bad_handshake:
        ++counters_.bad_handshakes;
        break;
    case kind::slow_handshake:
        ++counters_.slow_handshakes;
        break;
    case kind::bad_length:
        ++counters_.bad_lengths;
        break;
    case kind::bad_checksum:
        ++counters_.bad_checksums;
        break;
    case kind::too_slow:
        ++counters_.too_slow;
        break;
    case kind::too_large:
    case kind::ended:
    case kind::given_up:
        break;
    }
}

void peer_network::on_handshake_failed(const peer_connection& which, const peer_failure& why) {
    const server_id peer = which.peer();
    is_dropped_ =
        is_dropped_ || (which.side() == peer_side::dialer && why.what == kind::refused_there &&
                        why.code == refusal_code::dropped);
    complaints_.log(
        level_of(which, why, level_of_absence(which.dialed())),
        fmt::format(
            "{} peer={} address={} reason=\"{}\"",
            event_of(why),
            to_string(peer),
            address_of(which),
            why.sentence
        ),
        clock::now()
    );
    if (!is_harmless(why)) {
        note_trouble(which.side() == peer_side::dialer ? which.dialed() : peer, why.sentence);
    }
    if (which.side() == peer_side::dialer) {
        if (const auto dialer = dialers_.find(which.dialed()); dialer != dialers_.end()) {
            dialer->second->on_handshake_failed();
        }
    }
    const bool is_dialed = which.side() == peer_side::dialer;
    const server_id other = is_dialed ? which.dialed() : peer;
    if (is_refusal(why) && !is_harmless(why) && links_.find(other) == nullptr) {
        events_.on_link_refused(other, which.handshake().describe_refusal());
    }
}

void peer_network::on_dial_failed(
    server_id peer, const std::string& address, const std::string& sentence
) {
    complaints_.log(
        level_of_absence(peer),
        fmt::format(
            "server not reached peer={} address={} reason=\"{}\"", peer.value, address, sentence
        ),
        clock::now()
    );
    note_trouble(peer, fmt::format("{}: {}", address, sentence));
    if (const std::string own = loopback_trouble(); !own.empty()) {
        complaints_.log(
            level_of_absence(peer), "other servers cannot connect to this one: " + own, clock::now()
        );
    }
}

void peer_network::on_dial_refused(server_id peer) {
    events_.on_dial_refused(peer);
}

void peer_network::note_trouble(server_id peer, const std::string& sentence) {
    if (dialers_.contains(peer)) {
        troubles_[peer] = sentence;
        ++totals_[peer].failure_count;
    }
}

/// Servers are started one after the other, and restarted.
log_level peer_network::level_of_absence(server_id peer) const {
    const auto since = absent_since_.find(peer);
    const bool is_lasting = since != absent_since_.end() &&
                            clock::now() - since->second >= settings_.limits.absence_patience;
    return is_lasting ? log_level::warning : log_level::info;
}

// ---- queries ----

std::string peer_network::listening_trouble() const {
    const std::string why = listeners_->trouble();
    return why.empty() ? loopback_trouble() : why;
}

/// A common trap: the /etc/hosts of many systems gives the machine's own name an address of the
/// loopback.
std::string peer_network::loopback_trouble() const {
    const std::vector<tcp::endpoint> own = local_endpoints();
    const bool is_hidden =
        !own.empty() && std::all_of(own.begin(), own.end(), [](const tcp::endpoint& each) {
            return each.address().is_loopback();
        });
    const bool has_peer_elsewhere =
        std::any_of(dialers_.begin(), dialers_.end(), [](const auto& each) {
            return each.second->leads_elsewhere();
        });
    if (!is_hidden || !has_peer_elsewhere) {
        return {};
    }
    return fmt::format(
        "it listens for them on {} alone, which other machines cannot reach. Make the host name in "
        "its own server line resolve to a network address (see /etc/hosts), or set "
        "quorumListenOnAllIPs=true",
        endpoint_text(own.front())
    );
}

std::size_t peer_network::queued_size(server_id peer) const {
    const peer_link* const link = links_.find(peer);
    return link == nullptr ? 0 : link->connection->queued_size();
}

/// Two servers have no link if neither can connect to the other, so there are two reasons.
void peer_network::add_listening_trouble(std::map<server_id, peer_status>& to) const {
    const std::string why = listening_trouble();
    if (why.empty()) {
        return;
    }
    for (auto& [id, peer] : to) {
        if (links_.find(id) != nullptr) {
            continue;
        }
        const char* const join = peer.last_error.empty() ? "" : "; ";
        peer.last_error += fmt::format("{}it cannot connect to this server either: {}", join, why);
    }
}

std::vector<peer_status> peer_network::status() const {
    std::map<server_id, peer_status> all;
    for (const auto& [id, dialer] : dialers_) {
        all[id].endpoints = dialer->endpoints();
    }
    for (const auto& [id, last] : troubles_) {
        all[id].last_error = last;
    }
    for (const auto& [id, totals] : totals_) {
        all[id].totals = totals;
    }
    add_listening_trouble(all);
    for (const auto& [id, link] : links_.all()) {
        all[id].totals.add(link.connection->traffic());
        all[id].link = peer_link_status{
            link.generation,
            link.number,
            endpoint_text(link.connection->remote()),
            link.connection->side() == peer_side::dialer,
            link.peer.cluster,
            link.peer.storage,
            link.peer.boot,
            link.connection->traffic(),
            link.connection->queued_size()};
    }
    std::vector<peer_status> ordered;
    for (auto& [id, each] : all) {
        each.id = id;
        ordered.push_back(std::move(each));
    }
    return ordered;
}

} // namespace conclave::net
