/// The links between the servers of an ensemble.
#pragma once

#include "server/ports/net/peers/peer_complaints.hpp"
#include "server/ports/net/peers/peer_connection.hpp"
#include "server/ports/net/peers/peer_dialer.hpp"
#include "server/ports/net/peers/peer_events.hpp"
#include "server/ports/net/peers/peer_links.hpp"
#include "server/ports/net/peers/peer_listeners.hpp"
#include "server/ports/net/peers/peer_status.hpp"
#include "server/ports/net/sockets/asio.hpp"

#include <conclave/rate_limited_log.hpp>

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace conclave::net {

/// Keeps one link with each peer: dials all that it knows and has no link with, and accepts
/// those and the ones that it expects.
/// Moves frames and does not look into them (docs/formats/peer-transport.md).
///
/// Bad input costs the sender its connection, and is counted and logged. Queues, the number of
/// unfinished handshakes, and what a frame may hold are bounded.
///
/// Lives on one thread, the one that runs `context`; has none of its own. `context` and `events`
/// must outlive it. It must not be destroyed from within a call of `events`.
class peer_network final : private peer_connection_owner, private peer_dialer_owner {
public:
    peer_network(
        asio::io_context& context,
        peer_network_settings configured,
        peer_events& events,
        peer_stream_factory make_stream = make_plain_stream
    );

    /// As `stop`.
    ~peer_network();
    peer_network(const peer_network&) = delete;
    peer_network& operator=(const peer_network&) = delete;

    /// Where to accept connections from now on, in place of what was given before, and as soon as
    /// that is possible: see `peer_listeners`. Connections stay.
    /// @throws std::runtime_error with a sentence for the operator
    void set_listeners(const std::vector<listen_address>& at) { listeners_->set(at); }

    /// Why no server of another machine can dial in; empty if one can, as far as is known here.
    [[nodiscard]] std::string listening_trouble() const;

    /// Whom to dial, in place of what was given before. Several entries with one id are several
    /// addresses of one server; entries with the own id are left out. Links stay as they are, also
    /// with servers that are not named any more: `drop` ends them.
    void set_peers(const std::vector<peer_endpoint>& peers);

    /// See `peer_links::require_version`. Links that exist stay.
    void require_version(std::uint16_t version) { links_.require_version(version); }

    /// Sets the answer to inquiries. A server without a mark tells nothing.
    void set_roster(zxid version, bytes lines) {
        if (settings_.mark != cluster_mark{}) {
            links_.set_roster({settings_.mark, version, std::move(lines)});
        }
    }

    /// Ends links with servers of another cluster. Only a provisional id may be changed.
    /// @param origin  see `peer_links::set_cluster`
    void set_cluster(const unique_id& cluster, std::optional<epoch> origin = std::nullopt);

    void set_standing(peer_links::standing_source source) {
        links_.set_standing(std::move(source));
    }

    void set_proofs(peer_links::proof_port port) { links_.set_proofs(std::move(port)); }

    void set_serving(std::function<bool()> source) { links_.set_serving(std::move(source)); }

    void set_leading(std::function<bool()> source) { links_.set_leading(std::move(source)); }

    void set_expected(peer_links::host_source source) { links_.set_expected(std::move(source)); }

    /// Queues a frame, whose pieces may be shared with other links; it leaves together with what
    /// else is sent before the executor comes round. False, and nothing is sent, if the link is
    /// gone, or is dropped now because the peer is too slow or the frame larger than
    /// `frame_size_max` (`on_link_down` follows in all cases).
    /// Precondition: the frame has a payload. `may_wait`: other frames overtake it.
    bool send(
        server_id peer, link_generation generation, const peer_frame& frame, bool may_wait = false
    );

    /// Of the protocol, as both sides of the link speak it. Precondition: there is a link.
    [[nodiscard]] std::uint16_t version_with(server_id peer) const;

    /// True if that server named a cluster in the handshake. Precondition: there is a link.
    [[nodiscard]] bool has_data(server_id peer) const {
        return links_.find(peer)->peer.cluster.has_value();
    }

    /// True once a dialed member has said that it continues the cluster without this server.
    [[nodiscard]] bool is_dropped() const { return is_dropped_; }

    /// What waits to be sent, about, in octets of memory; 0 without a link.
    [[nodiscard]] std::size_t queued_size(server_id peer) const;

    /// Ends the link, if it is still this one. `on_link_down` follows; the peer is dialed again if
    /// it is known. `reason` is for the operator.
    void drop(server_id peer, link_generation generation, const std::string& reason);

    /// Ends everything, and reports nothing any more. May be called again.
    void stop();

    /// All peers that are known or linked, in the order of their ids.
    [[nodiscard]] std::vector<peer_status> status() const;

    [[nodiscard]] const peer_counters& counters() const { return counters_; }

    /// Where it listens.
    [[nodiscard]] std::vector<tcp::endpoint> local_endpoints() const {
        return listeners_->local_endpoints();
    }

private:
    using clock = std::chrono::steady_clock;

    // peer_connection_owner
    void on_open(const peer_connection_pointer& which) override;
    void on_frame(peer_connection& from, bytes_view payload) override;
    void on_partial_frame(peer_connection& from, std::size_t size, std::chrono::nanoseconds waited)
        override;
    void on_writable(peer_connection& which) override;
    void on_failed(const peer_connection_pointer& which, const peer_failure& why) override;

    // peer_dialer_owner
    void
    on_connected(const peer_endpoint& to, tcp_socket socket, const tcp::endpoint& remote) override;
    void on_dial_failed(server_id peer, const std::string& address, const std::string& sentence)
        override;
    void on_dial_refused(server_id peer) override;

    void on_accepted(tcp_socket socket, const tcp::endpoint& remote);
    void begin(
        tcp_socket socket, const tcp::endpoint& remote, peer_side side, const peer_endpoint& dialed
    );
    void limit_handshakes();
    [[nodiscard]] std::vector<peer_connection_pointer>::const_iterator
    choose_handshake_to_end() const;
    void abandon_dials_of(server_id peer);

    [[nodiscard]] bool is_link(const peer_connection& which) const;
    void
    end_link(const peer_link& link, link_loss how, const std::string& sentence, log_level level);

    // peer_troubles.cpp
    void count(const peer_failure& why);
    void on_handshake_failed(const peer_connection& which, const peer_failure& why);
    void note_trouble(server_id peer, const std::string& sentence);
    [[nodiscard]] log_level level_of_absence(server_id peer) const;
    [[nodiscard]] std::string loopback_trouble() const;
    void add_listening_trouble(std::map<server_id, peer_status>& to) const;

    asio::io_context& context_;
    peer_network_settings settings_;
    peer_events& events_;
    peer_stream_factory make_stream_;
    peer_links links_;
    rate_limited_log link_log_;
    peer_complaints complaints_;
    peer_counters counters_;

    std::shared_ptr<peer_listeners> listeners_;
    std::map<server_id, std::shared_ptr<peer_dialer>> dialers_; ///< of the known peers
    std::map<server_id, asio::ip::address> dialed_addresses_;   ///< where each was last reached
    std::map<server_id, std::string> troubles_;                 ///< of the known peers
    std::map<server_id, peer_totals> totals_;                   ///< likewise, without open links
    std::map<server_id, clock::time_point> absent_since_;       ///< known peers without a link
    std::vector<peer_connection_pointer> handshakes_;           ///< and refusals; the oldest first
    bool is_dropped_ = false;
};

} // namespace conclave::net
