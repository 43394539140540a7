#include "server/ports/net/peers/peer_network.hpp"

#include "server/ports/net/peers/provisional_cluster.hpp"
#include "server/ports/net/sockets/resolve.hpp"

#include <conclave/assert.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <stdexcept>
#include <utility>

namespace conclave::net {

namespace {

log_level level_of_loss(const peer_failure& why) {
    if (why.what == peer_failure::kind::too_large) {
        return log_level::error; // the message will not become smaller by itself
    }
    // A server that is stopped ends its links; should it stay away, that is a warning later.
    const bool has_stopped = why.what == peer_failure::kind::ended &&
                             (why.as_loss == link_loss::closed || why.as_loss == link_loss::reset);
    return has_stopped ? log_level::info : log_level::warning;
}

} // namespace

peer_network::peer_network(
    asio::io_context& context,
    peer_network_settings configured,
    peer_events& events,
    peer_stream_factory make_stream
)
    : context_(context)
    , settings_(std::move(configured))
    , events_(events)
    , make_stream_(std::move(make_stream))
    , links_(settings_.own, settings_.storage, settings_.boot)
    , complaints_(settings_.limits.complaint_interval)
    , listeners_(std::make_shared<peer_listeners>(
          context_,
          settings_,
          [this](tcp_socket socket, const tcp::endpoint& remote) {
              on_accepted(std::move(socket), remote);
          }
      )) {}

peer_network::~peer_network() {
    stop();
}

// ---- commands ----

void peer_network::set_peers(const std::vector<peer_endpoint>& peers) {
    std::map<server_id, std::vector<peer_endpoint>> wanted;
    std::map<server_id, std::vector<std::string>> known;
    for (const peer_endpoint& each : peers) {
        if (each.id != settings_.own) {
            wanted[each.id].push_back(each);
            known[each.id].push_back(each.host);
        }
    }
    links_.set_known(known);
    const auto is_unknown = [&known](const auto& each) {
        return !known.contains(each.first);
    };
    std::erase_if(troubles_, is_unknown);
    std::erase_if(totals_, is_unknown);
    std::erase_if(absent_since_, is_unknown);
    std::erase_if(dialed_addresses_, is_unknown);
    std::erase_if(dialers_, [&](const auto& each) {
        const bool is_gone = !known.contains(each.first);
        if (is_gone) {
            each.second->stop();
            abandon_dials_of(each.first);
        }
        return is_gone;
    });
    peer_dialer_owner& dialer_owner = *this;
    for (const auto& [id, endpoints] : wanted) {
        std::shared_ptr<peer_dialer>& dialer = dialers_[id];
        if (dialer != nullptr) {
            dialer->set_endpoints(endpoints);
            continue;
        }
        dialer = std::make_shared<peer_dialer>(context_, id, settings_.limits, dialer_owner);
        dialer->set_endpoints(endpoints);
        if (links_.find(id) == nullptr) {
            absent_since_[id] = clock::now();
            dialer->dial();
        }
    }
}

void peer_network::set_cluster(const unique_id& cluster, std::optional<epoch> origin) {
    CONCLAVE_ASSERT(
        !links_.cluster() || *links_.cluster() == cluster || epoch_of_copy(links_.cluster())
    );
    links_.set_cluster(cluster, origin);
    for (const auto& [id, link] : links_.all()) {
        if (const std::optional<peer_refusal> why = links_.objection_to_data(link.peer)) {
            link.connection->fail({peer_failure::kind::given_up, link_loss::dropped, why->sentence}
            );
        }
    }
}

bool peer_network::send(
    server_id peer, link_generation generation, const peer_frame& frame, bool may_wait
) {
    const peer_link* const link = links_.find(peer);
    return link != nullptr && link->generation == generation &&
           link->connection->send(frame, may_wait);
}

std::uint16_t peer_network::version_with(server_id peer) const {
    const peer_link* const link = links_.find(peer);
    CONCLAVE_ASSERT(link != nullptr);
    return std::min(link->peer.version_max, peer_version_max);
}

void peer_network::drop(server_id peer, link_generation generation, const std::string& reason) {
    const peer_link* const link = links_.find(peer);
    if (link != nullptr && link->generation == generation) {
        link->connection->fail({peer_failure::kind::given_up, link_loss::dropped, reason});
    }
}

void peer_network::stop() {
    listeners_->stop();
    for (const auto& [id, dialer] : dialers_) {
        dialer->stop();
    }
    for (const peer_connection_pointer& each : handshakes_) {
        each->abandon();
    }
    for (const auto& [id, link] : links_.all()) {
        link.connection->abandon();
    }
    dialers_.clear();
    handshakes_.clear();
    links_.clear();
}

// ---- connections ----

void peer_network::on_accepted(tcp_socket socket, const tcp::endpoint& remote) {
    ++counters_.accepted;
    limit_handshakes();
    begin(std::move(socket), remote, peer_side::acceptor, {});
}

void peer_network::on_connected(
    const peer_endpoint& to, tcp_socket socket, const tcp::endpoint& remote
) {
    ++counters_.dialed;
    dialed_addresses_[to.id] = remote.address();
    begin(std::move(socket), remote, peer_side::dialer, to);
}

void peer_network::begin(
    tcp_socket socket, const tcp::endpoint& remote, peer_side side, const peer_endpoint& dialed
) {
    prepare_peer_socket(socket, settings_.limits.vanished_timeout);
    std::unique_ptr<peer_stream> stream = make_stream_(std::move(socket));
    stream->set_dialed(dialed.host, dialed.uses_tls);
    peer_connection_owner& connection_owner = *this;
    const auto added = std::make_shared<peer_connection>(
        context_,
        std::move(stream),
        remote,
        side,
        settings_.own,
        dialed.id,
        settings_.limits,
        links_,
        connection_owner
    );
    handshakes_.push_back(added);
    added->start();
}

/// Gives up the oldest rather than refuse the newest: who means it needs a moment only.
void peer_network::limit_handshakes() {
    std::erase_if(handshakes_, [](const auto& each) { return each->is_closed(); });
    const auto is_accepted = [](const peer_connection_pointer& each) {
        return each->side() == peer_side::acceptor;
    };
    const auto count = std::count_if(handshakes_.begin(), handshakes_.end(), is_accepted);
    if (static_cast<std::size_t>(count) < settings_.limits.handshake_count_max) {
        return;
    }
    const auto oldest = choose_handshake_to_end();
    ++counters_.crowded_out;
    complaints_.log(
        log_level::warning,
        fmt::format(
            "server connection given up address={} reason=\"more than {} server handshakes in "
            "progress\"",
            (*oldest)->remote().address().to_string(),
            settings_.limits.handshake_count_max
        ),
        clock::now()
    );
    (*oldest)->abandon();
    handshakes_.erase(oldest);
}

/// Returns the oldest accepted one of the address that has most, so a flood keeps no member out.
std::vector<peer_connection_pointer>::const_iterator peer_network::choose_handshake_to_end() const {
    std::map<asio::ip::address, std::size_t> counts;
    for (const peer_connection_pointer& each : handshakes_) {
        counts[each->remote().address()] += each->side() == peer_side::acceptor ? 1 : 0;
    }
    // In a flood from many addresses each has one. The few of a member's address end last.
    constexpr std::size_t spared_count_max = 4;
    for (const auto& [id, address] : dialed_addresses_) {
        counts[address] = counts[address] <= spared_count_max ? 0 : counts[address];
    }
    return std::ranges::max_element(handshakes_, {}, [&](const peer_connection_pointer& each) {
        return std::pair{each->side() == peer_side::acceptor, counts[each->remote().address()]};
    });
}

/// Connections to that peer that this server has dialed and that are not open.
void peer_network::abandon_dials_of(server_id peer) {
    std::erase_if(handshakes_, [peer](const peer_connection_pointer& each) {
        const bool is_meant = each->side() == peer_side::dialer && each->dialed() == peer;
        if (is_meant) {
            each->abandon();
        }
        return is_meant;
    });
}

// ---- links ----

bool peer_network::is_link(const peer_connection& which) const {
    const peer_link* const link = links_.find(which.peer());
    return link != nullptr && link->connection.get() == &which;
}

void peer_network::on_open(const peer_connection_pointer& which) {
    const peer_hello peer = *which->handshake().peer();
    if (const peer_link* const before = links_.find(peer.server)) {
        before->connection->abandon();
        end_link(*before, link_loss::replaced, "replaced by a newer connection", log_level::info);
        if (which->is_closed()) {
            return; // it was not wanted any more by whoever heard of this
        }
    }
    std::erase(handshakes_, which);
    abandon_dials_of(peer.server);
    if (const auto dialer = dialers_.find(peer.server); dialer != dialers_.end()) {
        dialer->second->on_link_up();
    }
    absent_since_.erase(peer.server);
    const clock::time_point now = clock::now();
    const peer_link& added = links_.add(which, peer, which->handshake().link_number(), now);
    which->set_generation(added.generation);
    ++counters_.links;
    link_log_.line(
        now,
        log_level::info,
        "peer link up peer={} generation={} address={} dialed={}",
        peer.server.value,
        added.generation.value,
        endpoint_text(which->remote()),
        which->side() == peer_side::dialer
    );
    events_.on_link_up(peer.server, added.generation);
}

void peer_network::on_frame(peer_connection& from, bytes_view payload) {
    events_.on_peer_frame(from.peer(), from.generation(), payload);
}

void peer_network::on_partial_frame(
    peer_connection& from, std::size_t size, std::chrono::nanoseconds waited
) {
    events_.on_peer_traffic(from.peer(), size, waited);
}

void peer_network::on_writable(peer_connection& which) {
    events_.on_writable(which.peer(), which.generation());
}

void peer_network::on_failed(const peer_connection_pointer& which, const peer_failure& why) {
    count(why);
    std::erase_if(handshakes_, [](const auto& each) { return each->is_closed(); });
    if (!is_link(*which)) {
        return on_handshake_failed(*which, why);
    }
    const server_id peer = which->peer();
    const peer_link& link = *links_.find(peer);
    if (const auto dialer = dialers_.find(peer); dialer != dialers_.end()) {
        dialer->second->on_link_lost(clock::now() - link.up_since);
    }
    end_link(link, why.as_loss, why.sentence, level_of_loss(why));
}

void peer_network::end_link(
    const peer_link& link, link_loss how, const std::string& sentence, log_level level
) {
    const server_id peer = link.peer.server;
    const link_generation generation = link.generation;
    const peer_traffic traffic = link.connection->traffic();
    links_.remove(peer);
    note_trouble(peer, sentence);
    if (dialers_.contains(peer)) {
        absent_since_[peer] = clock::now();
        totals_[peer].add(traffic);
    }
    link_log_.line(
        clock::now(),
        level,
        "peer link down peer={} generation={} reason=\"{}\"",
        peer.value,
        generation.value,
        sentence
    );
    events_.on_link_down(peer, generation, how);
}

} // namespace conclave::net
