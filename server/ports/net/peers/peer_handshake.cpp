#include "server/ports/net/peers/peer_handshake.hpp"

#include "server/ports/net/peers/provisional_cluster.hpp"
#include "server/ports/net/peers/two_ensembles.hpp"

#include <fmt/format.h>

#include <utility>

namespace conclave::net {

namespace {

peer_refusal no_common_version(server_id own, const peer_hello& from) {
    if (from.version_max < peer_version_min) {
        return {
            refusal_code::no_common_version,
            fmt::format(
                "server {} runs a release before 0.5.0, and cannot be in one ensemble with server "
                "{}: roll all servers through release 0.5.0 first, or upgrade them all at once",
                from.server.value,
                own.value
            )};
    }
    return {
        refusal_code::no_common_version,
        fmt::format(
            "server {} supports versions {} to {} of the protocol between servers, server {} "
            "versions {} to {}: run releases with a common version",
            from.server.value,
            from.version_min,
            from.version_max,
            own.value,
            peer_version_min,
            peer_version_max
        )};
}

peer_refusal same_id(const peer_hello& own, const peer_hello& from) {
    if (own.storage == from.storage && own.boot == from.boot) {
        return {
            refusal_code::own_id,
            fmt::format(
                "server {} has connected to itself: check the address of server {}",
                own.server.value,
                from.addressee.value
            )};
    }
    return {
        refusal_code::own_id,
        fmt::format(
            "two servers have the id {}: give each server an id of its own", own.server.value
        )};
}

peer_refusal other_mark(const cluster_mark& own, const cluster_mark& other) {
    if (own.number == other.number) {
        return {
            own.lineage > other.lineage ? refusal_code::dropped : refusal_code::other_cluster,
            "one of the two members was started with --force-new-cluster, which has dropped the "
            "other one: if the forced member has the right data, add the dropped member again, "
            "and start it on a new data directory"};
    }
    return {
        refusal_code::other_cluster,
        own.number == 0 || other.number == 0
            ? "only one of the two servers was started as conclave-etcd: check the addresses"
            : fmt::format(
                  "cluster ID mismatch, {:x} and {:x}: the first members need the same "
                  "--initial-cluster and --initial-cluster-token, and later ones "
                  "--initial-cluster-state=existing",
                  own.number,
                  other.number
              )};
}

/// What the hello alone says against a link. `expected` is whom the dialer means.
std::optional<peer_refusal>
objection_to_hello(const peer_hello& own, const peer_hello& from, server_id expected) {
    const bool are_named = own.mark.number != 0 && from.mark.number != 0;
    if (are_named && own.mark.number != from.mark.number && own.cluster && from.cluster) {
        return peer_refusal{
            refusal_code::other_cluster,
            "cluster ID mismatch: check the addresses. " + describe_two_ensembles(own, from)};
    }
    if (own.mark != from.mark) {
        return other_mark(own.mark, from.mark);
    }
    if (std::optional<peer_refusal> why = objection_to_cluster(own, from)) {
        return why;
    }
    if (from.server == own.server) {
        return same_id(own, from);
    }
    if (from.storage == own.storage) {
        return refusal_of_copy(own.server, from.server);
    }
    if (from.addressee != own.server) {
        return peer_refusal{
            refusal_code::wrong_id,
            fmt::format(
                "server {} was dialed, but server {} is at that address: check the addresses and "
                "ids",
                from.addressee.value,
                own.server.value
            )};
    }
    if (from.server != expected) {
        return peer_refusal{
            refusal_code::wrong_id,
            fmt::format(
                "server {} was dialed, but server {} answered: check the addresses and ids",
                expected.value,
                from.server.value
            )};
    }
    return std::nullopt;
}

} // namespace

peer_refusal refusal_of_copy(server_id one, server_id other) {
    return {
        refusal_code::copied_storage,
        fmt::format(
            "servers {} and {} run on copies of one data directory: stop the server with the copy "
            "and move its data directory away; when it starts again, it gets the data from the "
            "other servers",
            one.value,
            other.value
        )};
}

std::optional<peer_refusal> objection_to_cluster(const peer_hello& own, const peer_hello& from) {
    if (!own.cluster || !from.cluster || own.cluster == from.cluster ||
        epoch_of_copy(own.cluster) || epoch_of_copy(from.cluster)) {
        return std::nullopt;
    }
    if (from.mark != cluster_mark{}) {
        return peer_refusal{
            refusal_code::other_cluster,
            "the two members have the same cluster id, but began with different data. " +
                describe_two_ensembles(own, from)};
    }
    return peer_refusal{
        refusal_code::other_cluster,
        fmt::format(
            "server {} belongs to cluster {}, not to {}: check the addresses. {}",
            from.server.value,
            text_of(*from.cluster),
            text_of(*own.cluster),
            describe_two_ensembles(own, from)
        )};
}

peer_handshake::peer_handshake(peer_side side, server_id own, server_id dialed)
    : side_(side), own_(own), dialed_(dialed) {}

std::vector<peer_message> peer_handshake::start(const peer_registry& registry) const {
    if (side_ == peer_side::acceptor) {
        return {};
    }
    return {registry.introduction_to(dialed_)};
}

peer_handshake::outcome peer_handshake::on_message(
    bytes_view payload, peer_registry& registry, std::vector<peer_message>& replies
) {
    const std::optional<peer_message> message = decode_peer_message(payload);
    if (!message) {
        return outcome::broken;
    }
    if (const auto* refusal = std::get_if<peer_refusal>(&*message)) {
        refusal_ = *refusal;
        return outcome::refused_there;
    }
    switch (next_) {
    case waiting_for::hello:
        if (const auto* hello = std::get_if<peer_hello>(&*message)) {
            return on_hello(*hello, registry, replies);
        }
        if (side_ == peer_side::acceptor && std::holds_alternative<peer_inquiry>(*message)) {
            replies.emplace_back(registry.roster());
            return outcome::answered;
        }
        break;
    case waiting_for::ready:
        if (std::holds_alternative<peer_ready>(*message)) {
            return on_ready(registry, replies);
        }
        break;
    case waiting_for::open:
        if (const auto* open = std::get_if<peer_open>(&*message)) {
            return on_open(*open, registry);
        }
        break;
    }
    return outcome::broken;
}

peer_handshake::outcome peer_handshake::on_hello(
    const peer_hello& hello, const peer_registry& registry, std::vector<peer_message>& replies
) {
    if (!has_common_version(hello)) {
        return refuse(no_common_version(own_, hello), replies);
    }
    const bool is_dialer = side_ == peer_side::dialer;
    const peer_hello own = registry.introduction_to(hello.server);
    peer_ = hello;
    own_hello_ = own;
    std::optional<peer_refusal> why =
        objection_to_hello(own, hello, is_dialer ? dialed_ : hello.server);
    if (!why) {
        why = registry.objection_to(hello);
    }
    if (why) {
        return refuse(std::move(*why), replies);
    }
    if (!is_dialer) {
        replies.emplace_back(own);
    }
    if (is_decider()) {
        next_ = waiting_for::ready;
    } else {
        replies.emplace_back(peer_ready{});
        next_ = waiting_for::open;
    }
    return outcome::going_on;
}

peer_handshake::outcome
peer_handshake::on_ready(peer_registry& registry, std::vector<peer_message>& replies) {
    if (std::optional<peer_refusal> why = registry.objection_to(*peer_)) {
        return refuse(std::move(*why), replies);
    }
    link_number_ = registry.draw_link_number();
    replies.emplace_back(peer_open{link_number_});
    return outcome::open;
}

/// The other side takes the connection for open already, so there is no place for a refusal.
peer_handshake::outcome
peer_handshake::on_open(const peer_open& open, const peer_registry& registry) {
    if (std::optional<peer_refusal> why = registry.objection_to(*peer_)) {
        refusal_ = std::move(*why);
        return outcome::refused_here;
    }
    link_number_ = open.link_number;
    return outcome::open;
}

peer_handshake::outcome
peer_handshake::refuse(peer_refusal why, std::vector<peer_message>& replies) {
    refusal_ = why;
    why.is_sender_empty = own_hello_ && !own_hello_->cluster;
    if (own_hello_ && why.code == refusal_code::other_cluster) {
        why.standing = own_hello_->standing;
    }
    replies.assign(1, std::move(why));
    return outcome::refused_here;
}

replica::link_refusal peer_handshake::describe_refusal() const {
    replica::link_refusal told;
    told.is_member = side_ == peer_side::dialer;
    told.is_other_ensemble = refusal_.code == refusal_code::other_cluster;
    told.sentence = refusal_.sentence;
    if (!peer_) {
        told.may_have_data = !refusal_.is_sender_empty;
        told.has_data = refusal_.standing.has_value() ||
                        (refusal_.code == refusal_code::unlisted && !refusal_.is_sender_empty);
        told.standing = refusal_.standing;
        return told;
    }
    // An unrelated cluster may dial an address that was given to another machine since. But a named
    // member that has lost its disk knows neither its number nor its mark.
    const cluster_mark& own_mark = own_hello_->mark;
    const bool is_meant = told.is_member || (peer_->addressee == own_ && peer_->mark == own_mark);
    const bool are_named = own_mark.number != 0 && peer_->mark.number != 0;
    told.may_have_data = peer_->cluster.has_value();
    told.has_data = told.may_have_data && (is_meant || are_named);
    told.is_other_ensemble = told.is_other_ensemble && is_meant;
    told.standing = peer_->standing;
    return told;
}

} // namespace conclave::net
