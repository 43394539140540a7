#include "server/ports/net/peers/peer_links.hpp"

#include "server/ports/net/peers/add_once.hpp"
#include "server/ports/net/peers/provisional_cluster.hpp"
#include "server/ports/net/sockets/resolve.hpp"

#include <conclave/assert.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace conclave::net {

peer_links::peer_links(server_id own, const unique_id& storage, std::uint64_t boot)
    : own_(own), storage_(storage), boot_(boot) {}

peer_hello peer_links::introduction_to(server_id addressee) const {
    peer_hello own;
    own.version_min = version_min_;
    own.server = own_;
    own.addressee = addressee;
    own.cluster = cluster_;
    own.storage = storage_;
    own.boot = boot_;
    own.mark = roster_.mark;
    if (standing_) {
        own.standing = standing_(addressee);
        own.began = own.standing->began;
        own.proof = proofs_.make ? proofs_.make(addressee) : std::nullopt;
    }
    const auto lost = lost_.find(addressee);
    own.lost_link = lost == lost_.end() ? 0 : lost->second;
    return own;
}

peer_roster peer_links::roster() const {
    peer_roster own = roster_;
    if (is_serving_) {
        own.is_serving = is_serving_();
    }
    return own;
}

/// A copy that is late for the first election of its cluster is older than all that the cluster has
/// written. It cannot win an election, so it may join.
std::optional<peer_refusal> peer_links::objection_to_data(const peer_hello& from) const {
    const std::optional<epoch> copy = epoch_of_copy(from.cluster);
    const bool is_founded = cluster_ && !epoch_of_copy(cluster_);
    if (copy && is_founded && (!origin_ || *copy > *origin_)) {
        return peer_refusal{
            refusal_code::other_cluster,
            fmt::format(
                "server {} has taken over a ZooKeeper, but server {} belongs to an ensemble with "
                "other data: correct the server.N lines",
                from.server.value,
                own_.value
            )};
    }
    return objection_to_cluster(introduction_to(from.server), from);
}

std::optional<peer_refusal> peer_links::objection_to(const peer_hello& from) const {
    if (std::optional<peer_refusal> why = objection_to_data(from)) {
        return why;
    }
    if (from.version_max < version_min_) {
        return peer_refusal{
            refusal_code::no_common_version,
            fmt::format(
                "server {} runs release 0.5.0, which cannot follow a restore or a copy that this "
                "ensemble has made: upgrade that server",
                from.server.value
            )};
    }
    for (const auto& [id, link] : links_) {
        if (id != from.server && link.peer.storage == from.storage) {
            return refusal_of_copy(id, from.server);
        }
    }
    const peer_link* const link = find(from.server);
    if (link == nullptr) {
        return std::nullopt;
    }
    if (link->peer.storage != from.storage) {
        return peer_refusal{
            refusal_code::id_in_use,
            fmt::format(
                "the id {} is in use by another server, at {}: give each server an id of its own",
                from.server.value,
                endpoint_text(link->connection->remote())
            )};
    }
    // Only one of the two decides; the other one follows.
    if (own_ < from.server || is_superseded(*link, from)) {
        return std::nullopt;
    }
    return peer_refusal{
        refusal_code::already_linked,
        fmt::format("servers {} and {} are already connected", own_.value, from.server.value)};
}

bool peer_links::is_superseded(const peer_link& link, const peer_hello& by) const {
    return link.peer.boot != by.boot || link.number == by.lost_link;
}

std::vector<std::string> peer_links::hosts_of(server_id peer) const {
    std::vector<std::string> hosts = expected_ ? expected_(peer) : std::vector<std::string>{};
    if (const auto at = known_.find(peer); at != known_.end()) {
        for (const std::string& each : at->second) {
            add_once(hosts, each);
        }
    }
    return hosts;
}

/// The flags of a first member that has lost its disk list none of the members that came later, and
/// it has no data to give away.
bool peer_links::may_learn_from(const peer_hello& from) const {
    return (from.proof && proofs_.accepts && proofs_.accepts(from.server, *from.proof)) ||
           (roster_.mark != cluster_mark{} && !cluster_ && from.cluster);
}

/// A named member is added before it gets data, so one that has data and no line was removed.
peer_refusal peer_links::refusal_of_unlisted(const peer_hello& from) const {
    const bool is_named = roster_.mark != cluster_mark{};
    if (is_named && from.cluster && is_leading_ && is_leading_()) {
        return {refusal_code::dropped, "the member has been removed from the cluster"};
    }
    return {
        refusal_code::unlisted,
        fmt::format(
            "server {} gets no data, because server {} does not know it as a member: {}",
            from.server.value,
            own_.value,
            is_named ? "add it with etcdctl member add"
                     : "add it with reconfig, or to the server.N lines of the members"
        )};
}

std::uint64_t peer_links::draw_link_number() {
    std::uint64_t number = 0;
    while (number == 0) {
        number = random_();
    }
    return number;
}

peer_link& peer_links::add(
    peer_connection_pointer connection,
    const peer_hello& peer,
    std::uint64_t number,
    std::chrono::steady_clock::time_point now
) {
    const auto [at, is_new] = links_.try_emplace(peer.server);
    CONCLAVE_ASSERT(is_new);
    at->second = {std::move(connection), peer, number, link_generation{++generation_}, now};
    return at->second;
}

void peer_links::remove(server_id peer) {
    const auto at = links_.find(peer);
    CONCLAVE_ASSERT(at != links_.end());
    lost_[peer] = at->second.number;
    links_.erase(at);
}

const peer_link* peer_links::find(server_id peer) const {
    const auto at = links_.find(peer);
    return at == links_.end() ? nullptr : &at->second;
}

} // namespace conclave::net
