#include "server/core/etcd/service/member_change.hpp"

#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/replica/membership_text.hpp"

#include <algorithm>

#include "conclave/text.hpp"

namespace conclave::etcd {

static_assert(
    kv::method::member_add == kv::method{78} && kv::method::member_promote == kv::method{81},
    "servers send these numbers to each other"
);

namespace {

/// Reads "http://HOST:PORT". The scheme has no effect: `sslQuorum` decides about TLS.
std::optional<endpoint> parse_peer_url(bytes_view url) {
    if (!url.starts_with("http://") && !url.starts_with("https://")) {
        return std::nullopt;
    }
    url.remove_prefix(url.find('/') + 2);
    const std::size_t colon = url.rfind(':');
    const auto host = text::parse_host(url.substr(0, colon));
    const auto port = text::parse_port(url.substr(colon + 1));
    return colon != bytes_view::npos && host && port ? std::optional{endpoint{*host, *port}}
                                                     : std::nullopt;
}

/// A standalone server has no line, and gets an empty one.
ensemble_server line_of(const zab::member& member) {
    const auto parsed = parse_server(member.address);
    return parsed ? *parsed : ensemble_server{};
}

bool is_port_taken(const zab::membership& members, server_id except, const endpoint& wanted) {
    return std::ranges::any_of(members.members, [&](const zab::member& each) {
        const ensemble_server line = line_of(each);
        const bool is_client_port = line.client && line.client->port == wanted.port;
        return each.id != except && std::ranges::any_of(line.addresses, [&](const auto& at) {
                   return at.host == wanted.host &&
                          (is_client_port || at.quorum_port == wanted.port ||
                           at.election_port == wanted.port);
               });
    });
}

/// A line needs an election port, although no server listens there. 2888 gets the usual 3888.
std::uint16_t choose_election_port(const zab::membership& members, server_id of, endpoint quorum) {
    constexpr int distance = 1000;
    do {
        quorum.port = static_cast<std::uint16_t>(quorum.port + distance);
    } while (quorum.port == 0 || is_port_taken(members, of, quorum));
    return quorum.port;
}

kv::error set_peer_urls(
    ensemble_server& line,
    server_id of,
    const std::vector<kv::text_view>& urls,
    const zab::membership& among
) {
    constexpr std::size_t url_count_max = 8;
    if (urls.empty() || urls.size() > url_count_max) {
        return kv::error::bad_member_urls;
    }
    line.addresses.clear();
    for (const kv::text_view& each : urls) {
        const std::optional<endpoint> at = parse_peer_url(each.value);
        if (!at || is_port_taken(among, of, *at)) {
            return at ? kv::error::peer_urls_exist : kv::error::bad_member_urls;
        }
        line.addresses.push_back({at->host, at->port, choose_election_port(among, of, *at)});
    }
    return kv::error::none;
}

// These change the lines only, because the leader reads nothing else.

kv::error add_member(zab::membership& to, server_id id, const kv::member_add_request& asked) {
    ensemble_server line;
    line.role = asked.is_learner ? server_role::observer : server_role::participant;
    const kv::error refused = set_peer_urls(line, id, asked.peer_urls, to);
    if (refused == kv::error::none) {
        zab::member& added = to.members.emplace_back();
        added.id = id;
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
        return member_number(cluster, each.id) == number;
    });
    return found == members.members.end() ? nullptr : &*found;
}

result<member_change, kv::error> plan_member_change(
    const kv::call& what, zab::membership members, std::uint64_t cluster, server_id free_id
) {
    server_id subject = free_id;
    kv::error refused = kv::error::malformed_request;
    if (what.what == kv::method::member_add) {
        const auto asked = kv::decode<kv::member_add_request>(what.request);
        refused = asked ? add_member(members, subject, *asked) : refused;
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

} // namespace conclave::etcd
