#include "server/core/etcd/service/member_change.hpp"

#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/service/member_identity.hpp"
#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/replica/membership_text.hpp"

#include <algorithm>

namespace conclave::etcd {

static_assert(
    kv::method::member_add == kv::method{78} && kv::method::member_promote == kv::method{81},
    "servers send these numbers to each other"
);

namespace {

/// A standalone server has no line, and gets an empty one.
ensemble_server line_of(const zab::member& member) {
    const auto parsed = parse_server(member.address);
    return parsed ? *parsed : ensemble_server{};
}

kv::error set_peer_urls(
    ensemble_server& line,
    server_id of,
    const std::vector<kv::text_view>& urls,
    const zab::membership& among
) {
    constexpr std::size_t url_count_max = 8;
    constexpr std::size_t url_size_max = 300;
    if (urls.empty() || urls.size() > url_count_max) {
        return kv::error::bad_member_urls;
    }
    server_list others = replica::list_of(among);
    others.servers.erase(of);
    std::optional<member_identity> named = identity_in(line);
    std::vector<endpoint> addresses;
    std::vector<bytes> given;
    for (const kv::text_view& each : urls) {
        const std::optional<endpoint> at =
            each.value.size() <= url_size_max ? parse_url(each.value) : std::nullopt;
        if (!at || is_port_taken(others, *at)) {
            return at ? kv::error::peer_urls_exist : kv::error::bad_member_urls;
        }
        addresses.push_back(*at);
        given.emplace_back(each.value);
    }
    set_addresses(line, addresses, others);
    if (named) {
        named->peer_urls = std::move(given);
        line.etcd_identity = to_string(*named);
    }
    return kv::error::none;
}

// These change the lines only, because the leader reads nothing else.

kv::error add_member(zab::membership& to, newcomer ids, const kv::member_add_request& asked) {
    ensemble_server line;
    line.role = asked.is_learner ? server_role::observer : server_role::participant;
    if (const auto other = identity_in(to.members.front().address)) {
        line.etcd_identity = to_string(member_identity{other->cluster, ids.number, {}, {""}});
    }
    const kv::error refused = set_peer_urls(line, ids.id, asked.peer_urls, to);
    if (refused == kv::error::none) {
        zab::member& added = to.members.emplace_back();
        added.id = ids.id;
        added.address = to_string(line);
    }
    return refused;
}

kv::error
change_member(zab::membership& in, server_id id, kv::method how, const kv::member_request& asked) {
    const auto changed = std::ranges::find(in.members, id, &zab::member::id);
    if (how == kv::method::member_remove) {
        in.members.erase(changed);
        return in.voter_count() == 0 ? kv::error::not_enough_started : kv::error::none;
    }
    ensemble_server line = line_of(*changed);
    kv::error refused = kv::error::none;
    if (how == kv::method::member_update) {
        refused = set_peer_urls(line, id, asked.peer_urls, in);
    } else if (std::exchange(line.role, server_role::participant) != server_role::observer) {
        refused = kv::error::not_learner;
    }
    if (refused == kv::error::none) {
        changed->address = to_string(line);
    }
    return refused;
}

} // namespace

const zab::member*
find_by_number(const zab::membership& members, std::uint64_t cluster, std::uint64_t number) {
    const auto found = std::ranges::find_if(members.members, [&](const zab::member& each) {
        return member_number(cluster, each) == number;
    });
    return found == members.members.end() ? nullptr : &*found;
}

result<member_change, kv::error> plan_member_change(
    const kv::call& what, zab::membership members, std::uint64_t cluster, newcomer added
) {
    server_id subject = added.id;
    kv::error refused = kv::error::malformed_request;
    if (what.what == kv::method::member_add) {
        const auto asked = kv::decode<kv::member_add_request>(what.request);
        refused = asked ? add_member(members, added, *asked) : refused;
    } else if (const auto asked = kv::decode<kv::member_request>(what.request)) {
        const zab::member* const named = find_by_number(members, cluster, asked->id);
        if (named == nullptr) {
            return unexpected{kv::error::member_not_found};
        }
        subject = named->id;
        refused = change_member(members, subject, what.what, *asked);
    }
    if (refused != kv::error::none) {
        return unexpected{refused};
    }
    return member_change{members.configured, replica::config_text(members), subject};
}

void postpone_votes(zab::membership& wanted, const zab::membership& current, server_id promoted) {
    for (zab::member& each : wanted.members) {
        each.is_voter = each.is_voter && (current.is_voter(each.id) || each.id == promoted);
    }
}

} // namespace conclave::etcd
