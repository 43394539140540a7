#include "server/etcd_program/first_members.hpp"

#include "server/daemon/peer_inquiries.hpp"
#include "server/etcd_program/flag_settings.hpp"
#include "server/etcd_program/start_failure.hpp"

#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

namespace conclave::as_etcd {

namespace {

/// etcd's ids are the first eight bytes of a SHA-1.
std::uint64_t id_by_hash(std::string_view of) {
    std::array<unsigned char, SHA_DIGEST_LENGTH> hash{};
    SHA1(reinterpret_cast<const unsigned char*>(of.data()), of.size(), hash.data());
    std::uint64_t id = 0;
    jute::reader{bytes_view{reinterpret_cast<const char*>(hash.data()), hash.size()}}(id);
    return id;
}

std::uint64_t cluster_id_by_hash(const std::vector<first_member>& members) {
    std::set<std::uint64_t> ids;
    for (const first_member& each : members) {
        ids.insert(each.identity.id);
    }
    bytes joined;
    for (const std::uint64_t each : ids) {
        jute::writer{joined}(each);
    }
    return id_by_hash(joined);
}

/// A name may be listed several times, with one URL each time.
std::map<std::string, std::vector<url>> urls_by_name(const given_flags& flags) {
    const std::string origin = flags.origin("initial-cluster");
    std::map<std::string, std::string> written;
    for (const std::string& each : text::parse_words(flags.text("initial-cluster"))) {
        const std::size_t sign = each.find('=');
        if (sign == std::string::npos) {
            refuse_start("{}: \"{}\" is not NAME=URL", origin, text::printable(each));
        }
        written[each.substr(0, sign)] += each.substr(sign + 1) + ',';
    }
    std::map<std::string, std::vector<url>> found;
    std::set<std::string> seen;
    for (const auto& [name, urls] : written) {
        auto read = parse_urls(urls);
        if (!read) {
            refuse_start("{}: member {}: {}", origin, text::printable(name), read.error());
        }
        for (const url& each : *read) {
            if (!seen.insert(to_string(each.at) + each.socket_path).second) {
                refuse_start(
                    "{} has the duplicate URL {}; give each member its own", origin, each.text
                );
            }
        }
        found.emplace(name, *std::move(read));
    }
    return found;
}

/// As in etcd, a name equals the address that it resolves to.
bool leads_to_same(const url& one, const url& other) {
    return one.is_secure == other.is_secure && one.socket_path == other.socket_path &&
           (one.at == other.at || resolve_to_same(one.at, other.at));
}

void check_own_entry(
    const given_flags& flags, const std::map<std::string, std::vector<url>>& listed
) {
    const std::string name = flags.text("name", "default");
    const auto own = listed.find(name);
    if (own == listed.end()) {
        refuse_start(
            "couldn't find the local name \"{}\" in {}; add this member there, or correct {}",
            text::printable(name),
            flags.origin("initial-cluster"),
            flags.origin("name")
        );
    }
    const std::vector<url> advertised = flags.urls("initial-advertise-peer-urls", default_peer_url);
    if (!std::ranges::is_permutation(advertised, own->second, leads_to_same)) {
        refuse_start(
            "{} has {}, but {} has {} for this member; make them the same",
            flags.origin("initial-advertise-peer-urls"),
            fmt::join(texts_of(advertised), ","),
            flags.origin("initial-cluster"),
            fmt::join(texts_of(own->second), ",")
        );
    }
}

} // namespace

std::vector<first_member> initial_members(const given_flags& flags) {
    std::map<std::string, std::vector<url>> listed = urls_by_name(flags);
    if (listed.empty()) {
        listed.emplace(
            flags.text("name", "default"),
            flags.urls("initial-advertise-peer-urls", default_peer_url)
        );
    }
    check_own_entry(flags, listed);
    const std::string token = flags.text("initial-cluster-token", "etcd-cluster");
    std::vector<first_member> members;
    for (const auto& [name, urls] : listed) {
        const std::vector<std::string> texts = texts_of(urls);
        const std::uint64_t id = id_by_hash(fmt::format("{}{}", fmt::join(texts, ""), token));
        members.push_back({{0, id, name, texts}});
    }
    const std::uint64_t cluster = cluster_id_by_hash(members);
    for (first_member& each : members) {
        each.identity.cluster = cluster;
    }
    return members;
}

member_record record_of(std::vector<first_member> members, std::uint64_t own) {
    if (members.size() > server_id_max_with_ttl) {
        refuse_start("a cluster can have at most {} members", server_id_max_with_ttl);
    }
    std::ranges::sort(members, {}, [](const first_member& each) {
        return each.identity.peer_urls;
    });
    member_record made;
    std::uint16_t spare_port = 0;
    for (std::uint32_t number = 0; const first_member& each : members) {
        std::vector<endpoint> addresses;
        for (const bytes& written : each.identity.peer_urls) {
            const std::optional<etcd::url_parts> parts = etcd::split_url(written);
            if (!parts) {
                refuse_start(
                    "the peer URL {} is not supported; use http://HOST:PORT or https://HOST:PORT",
                    text::printable(written)
                );
            }
            // A server line cannot have port 0. Members dial the URLs, not these addresses.
            addresses.push_back(
                {parts->at.host, parts->at.port != 0 ? parts->at.port : ++spare_port}
            );
        }
        ensemble_server line;
        line.role = each.is_learner ? server_role::observer : server_role::participant;
        line.etcd_identity = etcd::to_string(each.identity);
        etcd::set_addresses(line, addresses, {});
        made.members.servers.emplace(server_id{++number}, std::move(line));
        made.server = each.identity.id == own ? server_id{number} : made.server;
    }
    return made;
}

} // namespace conclave::as_etcd
