/// Reads and writes the members of an ensemble in ZooKeeper's text format (zookeeper-protocol 7.4,
/// 12.4): the lines `server.N`, `group.N` and `weight.N`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "conclave/result.hpp"
#include "conclave/types.hpp"

namespace conclave {

/// A host and a port. The host is a name or an IP address; an IPv6 address is stored without
/// brackets.
struct endpoint {
    std::string host;
    std::uint16_t port = 0;

    friend bool operator==(const endpoint&, const endpoint&) = default;
};

/// Returns "host:port", with brackets around an IPv6 address.
[[nodiscard]] std::string to_string(const endpoint& address);

/// An address at which the other servers connect to a server.
struct peer_address {
    std::string host;
    std::uint16_t quorum_port = 0;
    std::uint16_t election_port = 0;

    friend bool operator==(const peer_address&, const peer_address&) = default;
};

enum class server_role : std::uint8_t { participant, observer };

struct ensemble_server {
    std::vector<peer_address> addresses; ///< at least one
    server_role role = server_role::participant;
    std::optional<endpoint> client; ///< the host is 0.0.0.0 if the line contains only the port
    /// True if the line contains the host. Otherwise the server chooses the address itself.
    bool client_host_is_given = false;
    /// The port for TLS after a second semicolon. The host is empty if the line contains none.
    std::optional<endpoint> secure_client{};
    /// The text after a third semicolon, which begins with "etcd:". Only the members that the
    /// program `etcd` starts have it (docs/formats/named-members.md).
    std::string etcd_identity{};

    friend bool operator==(const ensemble_server&, const ensemble_server&) = default;
};

/// Returns the value of a `server.N` line, always with the role:
/// "h1:2888:3888:participant;0.0.0.0:2181". It omits `secure_client`: the text is replicated, and
/// earlier releases and clients cannot read that part.
[[nodiscard]] std::string to_string(const ensemble_server& server);

struct server_list {
    std::map<server_id, ensemble_server> servers;
    std::map<std::uint32_t, std::vector<server_id>> groups;
    std::map<server_id, std::uint32_t> weights; ///< servers that are not listed have weight 1
    /// The zxid of the reconfig that wrote this list, if it comes from a dynamic configuration
    /// file.
    std::optional<std::uint64_t> version;

    friend bool operator==(const server_list&, const server_list&) = default;
};

/// The lowest id that `parse_server_id` accepts.
inline constexpr std::uint32_t server_id_min = 0;

/// The highest id of a Conclave server. The id is one byte of each session id.
inline constexpr std::uint32_t server_id_max = 255;

/// The highest id if `extendedTypesEnabled` is set: in ephemeral owners, the byte 255 then marks
/// TTL nodes instead of sessions.
inline constexpr std::uint32_t server_id_max_with_ttl = 254;

/// Reads the id after `server.` or `weight.`. ZooKeeper's ids may exceed `server_id_max`.
[[nodiscard]] result<server_id, std::string> parse_server_id(std::string_view text);

/// Reads the value of a `server.N` line. The error describes what is invalid.
[[nodiscard]] result<ensemble_server, std::string> parse_server(std::string_view text);

/// Adds one line to the list, or replaces an earlier line with the same key. The key must begin
/// with `server.`, `group.` or `weight.`.
[[nodiscard]] result<void, std::string>
add_line(server_list& to, std::string_view key, std::string_view value);

} // namespace conclave
