/// The links of this server, one per peer.
#pragma once

#include "server/ports/net/peers/peer_connection.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace conclave::net {

struct peer_link {
    peer_connection_pointer connection;
    peer_hello peer;        ///< who is there
    std::uint64_t number{}; ///< the same on both sides
    link_generation generation;
    std::chrono::steady_clock::time_point up_since;
};

/// Knows which links there are, and so whether another one may be.
///
/// Of two connections of a pair, the one that the server with the greater id opens first stays. It
/// gives way to a newer one in two cases only: the other server has been restarted, or says that
/// this link is over at its end. One thread.
class peer_links final : public peer_registry {
public:
    peer_links(server_id own, const unique_id& storage, std::uint64_t boot);

    /// @param origin  the epoch in which the data ended that the cluster began with, if any
    void set_cluster(const unique_id& cluster, std::optional<epoch> origin = std::nullopt) {
        cluster_ = cluster;
        origin_ = origin;
    }

    using standing_source = std::function<replica::cluster_standing(server_id peer)>;

    /// `source` is asked at each handshake.
    void set_standing(standing_source source) { standing_ = std::move(source); }

    /// See `replica::proof_for` and `replica::accepts`.
    struct proof_port {
        std::function<std::optional<replica::membership_proof>(server_id)> make;
        std::function<bool(server_id, const replica::membership_proof&)> accepts;
    };

    void set_proofs(proof_port port) { proofs_ = std::move(port); }

    /// Refuses a server whose data does not belong to this cluster.
    [[nodiscard]] std::optional<peer_refusal> objection_to_data(const peer_hello& from) const;

    [[nodiscard]] const std::optional<unique_id>& cluster() const { return cluster_; }

    /// The ensemble uses what earlier versions of the protocol cannot carry: servers that speak
    /// only those are refused from now on.
    void require_version(std::uint16_t version) { version_min_ = version; }

    /// Its mark is that of this server.
    void set_roster(peer_roster own) { roster_ = std::move(own); }

    /// `source` is asked at each inquiry.
    void set_serving(std::function<bool()> source) { is_serving_ = std::move(source); }

    /// The servers that this one dials, and where they may be found.
    void set_known(std::map<server_id, std::vector<std::string>> known) {
        known_ = std::move(known);
    }

    using host_source = std::function<std::vector<std::string>(server_id peer)>;

    /// `source` gives the hosts of further servers that may dial in. It is asked at each handshake.
    void set_expected(host_source source) { expected_ = std::move(source); }

    /// `source` tells whether this server leads a quorum, and so has the newest membership.
    void set_leading(std::function<bool()> source) { is_leading_ = std::move(source); }

    [[nodiscard]] peer_hello introduction_to(server_id addressee) const override;
    [[nodiscard]] std::optional<peer_refusal> objection_to(const peer_hello& from) const override;
    [[nodiscard]] std::vector<std::string> hosts_of(server_id peer) const override;
    [[nodiscard]] bool may_learn_from(const peer_hello& from) const override;
    [[nodiscard]] peer_refusal refusal_of_unlisted(const peer_hello& from) const override;
    [[nodiscard]] std::uint64_t draw_link_number() override;

    [[nodiscard]] peer_roster roster() const override;

    /// Gives the link its generation. Precondition: there is none with that peer.
    peer_link&
    add(peer_connection_pointer connection,
        const peer_hello& peer,
        std::uint64_t number,
        std::chrono::steady_clock::time_point now);

    /// Precondition: there is one.
    void remove(server_id peer);

    void clear() { links_.clear(); }

    /// Null if there is none. Valid until `remove`.
    [[nodiscard]] const peer_link* find(server_id peer) const;

    [[nodiscard]] const std::map<server_id, peer_link>& all() const { return links_; }

private:
    [[nodiscard]] bool is_superseded(const peer_link& link, const peer_hello& by) const;

    server_id own_;
    unique_id storage_;
    std::uint64_t boot_;
    std::optional<unique_id> cluster_;
    std::optional<epoch> origin_;
    standing_source standing_;
    proof_port proofs_;
    peer_roster roster_;
    std::function<bool()> is_serving_;
    std::function<bool()> is_leading_;
    host_source expected_;
    std::uint16_t version_min_ = peer_version_min;
    std::map<server_id, std::vector<std::string>> known_; ///< and their hosts
    std::map<server_id, peer_link> links_;
    std::map<server_id, std::uint64_t> lost_; ///< the number of the last link that ended
    std::uint64_t generation_ = 0;            ///< the last one given
    std::mt19937_64 random_{std::random_device{}()};
};

} // namespace conclave::net
