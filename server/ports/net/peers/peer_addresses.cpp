#include "server/ports/net/peers/peer_addresses.hpp"

#include "server/core/etcd/service/member_identity.hpp"
#include "server/ports/net/peers/add_once.hpp"
#include "server/ports/net/sockets/resolve.hpp"

#include <algorithm>
#include <utility>

namespace conclave::net {

namespace {

/// From how far away an address leads to the server that has it.
enum class reach { nowhere, same_machine, network };

reach reach_of(const peer_endpoint& of) {
    const auto literal = literal_endpoint({of.host, of.port});
    if (!literal) {
        return of.host == "localhost" ? reach::same_machine : reach::network;
    }
    if (literal->address().is_unspecified()) {
        return reach::nowhere;
    }
    return literal->address().is_loopback() ? reach::same_machine : reach::network;
}

reach farthest(const std::vector<peer_endpoint>& among) {
    reach best = reach::nowhere;
    for (const peer_endpoint& each : among) {
        best = std::max(best, reach_of(each));
    }
    return best;
}

/// Where the members of both sides are found; most of them are on both.
std::map<server_id, std::vector<peer_endpoint>> endpoints_in(const zab::membership_state& members) {
    std::map<server_id, std::vector<peer_endpoint>> found;
    const auto add_all = [&](const zab::membership& from) {
        for (const zab::member& each : from.members) {
            std::vector<peer_endpoint>& of_member = found[each.id];
            const auto server = parse_server(each.address);
            if (!server) {
                continue; // it ran alone when it was founded
            }
            for (const peer_endpoint& at : endpoints_of(each.id, *server)) {
                add_once(of_member, at);
            }
        }
    };
    add_all(members.stable);
    if (members.is_joint) {
        add_all(members.pending);
    }
    return found;
}

} // namespace

std::vector<peer_endpoint> endpoints_of(server_id id, const ensemble_server& line) {
    std::vector<peer_endpoint> all;
    if (const std::optional<etcd::member_identity> named = etcd::identity_in(line)) {
        for (const bytes& each : named->peer_urls) {
            if (const std::optional<etcd::url_parts> url = etcd::split_url(each)) {
                all.push_back({id, url->at.host, url->at.port, url->is_secure, url->socket_path});
            }
        }
        return all;
    }
    for (const peer_address& each : line.addresses) {
        all.push_back({id, each.host, each.quorum_port});
    }
    return all;
}

peer_addresses::peer_addresses(
    server_id own, std::vector<peer_endpoint> configured, bool listens_on_all_addresses
)
    : own_(own), any_host_(listens_on_all_addresses ? "::" : "") {
    for (peer_endpoint& each : configured) {
        if (each.id == own && any_host_.empty() && reach_of(each) == reach::nowhere) {
            any_host_ = each.host;
        }
        configured_[each.id].push_back(std::move(each));
    }
}

void peer_addresses::declare(const std::vector<peer_endpoint>& declared) {
    is_declared_ = true;
    std::erase_if(configured_, [this](const auto& each) { return each.first != own_; });
    for (const peer_endpoint& each : declared) {
        add_once(configured_[each.id], each);
    }
}

void peer_addresses::follow(const zab::membership_state& members) {
    members_ = endpoints_in(members);
    for (const auto& [id, at] : members_) {
        const auto [first, is_new] = first_.try_emplace(id, at);
        if (!is_declared_ && !is_new && first->second != at && farthest(at) != reach::nowhere) {
            moved_.insert(id);
        }
    }
}

/// An address of the membership that leads less far than those of the file is the founder's view of
/// itself, and of no use to others.
std::vector<peer_endpoint> peer_addresses::known_of(server_id which) const {
    endpoints known;
    const auto in_file = configured_.find(which);
    const bool is_file_used = in_file != configured_.end() && !moved_.contains(which);
    const reach least = is_file_used ? farthest(in_file->second) : reach::nowhere;
    if (const auto member = members_.find(which); member != members_.end()) {
        for (const peer_endpoint& each : member->second) {
            if (reach_of(each) >= least) {
                add_once(known, each);
            }
        }
    }
    if (is_file_used) {
        for (const peer_endpoint& each : in_file->second) {
            add_once(known, each);
        }
    }
    return known;
}

std::vector<listen_address> peer_addresses::listened() const {
    if (!given_.empty()) {
        return given_;
    }
    std::vector<listen_address> all;
    for (const peer_endpoint& each : known_of(own_)) {
        add_once(all, {any_host_.empty() ? each.host : any_host_, each.port});
    }
    return all;
}

std::vector<peer_endpoint> peer_addresses::dialed() const {
    endpoints all;
    const auto add = [&](server_id id) {
        if (id == own_) {
            return;
        }
        const endpoints known = known_of(id);
        const bool has_address = farthest(known) != reach::nowhere;
        for (const peer_endpoint& each : known) {
            // On one machine 0.0.0.0 leads to the others; their ports differ.
            const bool is_of_use =
                has_address ? reach_of(each) != reach::nowhere : !is_own_port(each);
            if (is_of_use) {
                all.push_back(each);
            }
        }
    };
    for (const auto& [id, at] : members_) {
        add(id);
    }
    // A server that ran alone until now is a member without an address.
    const auto own = members_.find(own_);
    if (is_declared_ || own == members_.end() || own->second.empty()) {
        for (const auto& [id, at] : configured_) {
            if (!members_.contains(id)) {
                add(id);
            }
        }
    }
    return all;
}

bool peer_addresses::is_own_port(const peer_endpoint& at) const {
    const endpoints own = known_of(own_);
    return std::any_of(own.begin(), own.end(), [&at](const peer_endpoint& each) {
        return each.port == at.port;
    });
}

} // namespace conclave::net
