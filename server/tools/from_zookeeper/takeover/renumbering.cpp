#include "server/tools/from_zookeeper/takeover/renumbering.hpp"

#include "server/system/sockets/sockets.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"

#include <algorithm>

namespace conclave::takeover {

namespace {

/// A server may call itself 0.0.0.0 in its own file.
bool may_have_same_address(const endpoint& left, const endpoint& right) {
    return left.port == right.port &&
           (fence::is_wildcard(left.host) || fence::is_wildcard(right.host));
}

} // namespace

renumbering::renumbering(const server_list& old) {
    server_id next{1};
    for (const bool votes : {true, false}) {
        for (const auto& [id, server] : old.servers) {
            if (id.value > server_id_max && is_voter(server) == votes) {
                while (!is_free(next, old)) {
                    ++next.value;
                }
                changes_.emplace(id, next);
            }
        }
    }
}

renumbering::renumbering(const server_list& from, const server_list& to) {
    for (const auto matches : {fence::is_same_endpoint, may_have_same_address}) {
        for (const auto& [id, server] : from.servers) {
            for (const auto& [other_id, other] : to.servers) {
                if (std::max(id.value, other_id.value) > server_id_max &&
                    !to.servers.contains(id) && is_free(other_id, from) &&
                    matches(election_address(server), election_address(other))) {
                    changes_.emplace(id, other_id);
                }
            }
        }
    }
}

server_id renumbering::operator()(server_id id) const {
    const auto found = changes_.find(id);
    return found == changes_.end() ? id : found->second;
}

server_list renumbering::operator()(const server_list& members) const {
    server_list made{{}, {}, {}, members.version};
    for (const auto& [id, server] : members.servers) {
        made.servers.emplace((*this)(id), server);
    }
    for (const auto& [group, ids] : members.groups) {
        for (const server_id id : ids) {
            made.groups[group].push_back((*this)(id));
        }
    }
    for (const auto& [id, weight] : members.weights) {
        made.weights.emplace((*this)(id), weight);
    }
    return made;
}

bool renumbering::is_free(server_id id, const server_list& among) const {
    return !among.servers.contains(id) &&
           std::ranges::none_of(changes_, [id](const auto& each) { return each.second == id; });
}

} // namespace conclave::takeover
