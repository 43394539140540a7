#include "server/core/etcd/service/member_identity.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::etcd {

namespace {

/// Lines are split at commas, semicolons and line ends, and these fields at colons.
bytes escaped_field(bytes_view field) {
    constexpr bytes_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._/";
    bytes made;
    for (const char each : field) {
        made += plain.find(each) != bytes_view::npos
                    ? bytes(1, each)
                    : fmt::format("%{:02x}", static_cast<unsigned char>(each));
    }
    return made;
}

std::optional<bytes> unescaped_field(bytes_view field) {
    bytes made;
    for (std::size_t index = 0; index < field.size(); ++index) {
        if (field[index] != '%') {
            made += field[index];
            continue;
        }
        const auto code = text::to_number<std::uint8_t>(field.substr(index + 1, 2), 16);
        if (!code || field.size() - index < 3) {
            return std::nullopt;
        }
        made += static_cast<char>(*code);
        index += 2;
    }
    return made;
}

std::optional<endpoint> parse_host_and_port(bytes_view written) {
    const std::size_t colon = written.rfind(':');
    const auto host = text::parse_host(written.substr(0, colon));
    const auto port = text::parse_integer(written.substr(colon + 1), 0, UINT16_MAX);
    if (colon == bytes_view::npos || !host || !port) {
        return std::nullopt;
    }
    return endpoint{*host, static_cast<std::uint16_t>(*port)};
}

} // namespace

bytes to_string(const member_identity& from) {
    bytes made = fmt::format("etcd:{:x}:{:x}:{}", from.cluster, from.id, escaped_field(from.name));
    for (const bytes& each : from.peer_urls) {
        made += ':' + escaped_field(each);
    }
    return made;
}

std::optional<member_identity> identity_in(const ensemble_server& line) {
    constexpr std::size_t first_url = 4;
    const std::vector<std::string_view> fields = text::split(line.etcd_identity, ':');
    if (fields.size() <= first_url) {
        return std::nullopt;
    }
    const auto cluster = text::to_number<std::uint64_t>(fields[1], 16);
    const auto id = text::to_number<std::uint64_t>(fields[2], 16);
    std::optional<bytes> name = unescaped_field(fields[3]);
    if (!cluster || !id || !name) {
        return std::nullopt;
    }
    member_identity found{*cluster, *id, *std::move(name), {}};
    for (std::size_t index = first_url; index < fields.size(); ++index) {
        std::optional<bytes> url = unescaped_field(fields[index]);
        if (!url) {
            return std::nullopt;
        }
        found.peer_urls.push_back(*std::move(url));
    }
    return found;
}

std::optional<member_identity> identity_in(bytes_view line) {
    const auto parsed = parse_server(line);
    return parsed ? identity_in(*parsed) : std::nullopt;
}

std::optional<url_parts> split_url(bytes_view url) {
    const bytes_view scheme = url.substr(0, url.find(':'));
    const bool has_slashes = url.substr(scheme.size()).starts_with("://");
    const bytes_view rest = url.substr(std::min(url.size(), scheme.size() + (has_slashes ? 3 : 1)));
    const std::optional<endpoint> at = parse_host_and_port(rest);
    if ((scheme == "unix" || scheme == "unixs") && !rest.empty()) {
        const bytes path =
            (rest.starts_with('/') ? "" : "./") + unescaped_field(rest).value_or(bytes{rest});
        return url_parts{scheme == "unixs", at.value_or(endpoint{"localhost", 0}), path};
    }
    if ((scheme == "http" || scheme == "https") && has_slashes && at) {
        return url_parts{scheme == "https", *at};
    }
    return std::nullopt;
}

std::optional<endpoint> parse_url(bytes_view url) {
    const std::optional<url_parts> parts = split_url(url);
    const bool can_be_dialed = parts && parts->socket_path.empty() && parts->at.port != 0;
    return can_be_dialed ? std::optional{parts->at} : std::nullopt;
}

bool is_port_taken(const server_list& among, const endpoint& wanted) {
    return std::ranges::any_of(among.servers, [&](const auto& each) {
        const ensemble_server& line = each.second;
        const bool is_client_port = line.client && line.client->port == wanted.port;
        // Peer URLs alone name the ports of a member with an identity.
        const bool has_election_port = line.etcd_identity.empty();
        return std::ranges::any_of(line.addresses, [&](const auto& at) {
            return at.host == wanted.host &&
                   (is_client_port || at.quorum_port == wanted.port ||
                    (has_election_port && at.election_port == wanted.port));
        });
    });
}

void set_addresses(
    ensemble_server& line, const std::vector<endpoint>& addresses, const server_list& among
) {
    constexpr int distance = 1000;
    line.addresses.clear();
    for (const endpoint& each : addresses) {
        endpoint election = each;
        do {
            election.port = static_cast<std::uint16_t>(election.port + distance);
        } while (election.port == 0 || is_port_taken(among, election));
        line.addresses.push_back({each.host, each.port, election.port});
    }
}

} // namespace conclave::etcd
