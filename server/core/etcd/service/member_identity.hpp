/// The ids, the name and the peer URLs of a member that the program `etcd` starts
/// (docs/formats/named-members.md).
#pragma once

#include <conclave/server_list.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <optional>
#include <vector>

namespace conclave::etcd {

/// A part of the member's server line, and so of the replicated membership.
struct member_identity {
    std::uint64_t cluster{};
    std::uint64_t id{};
    bytes name; ///< empty for a member that was added: it publishes its name when it has started
    std::vector<bytes> peer_urls; ///< as they were given

    friend bool operator==(const member_identity&, const member_identity&) = default;
};

/// The value of `ensemble_server::etcd_identity`.
[[nodiscard]] bytes to_string(const member_identity& from);

/// Returns nothing if the line has no valid identity.
[[nodiscard]] std::optional<member_identity> identity_in(const ensemble_server& line);
[[nodiscard]] std::optional<member_identity> identity_in(bytes_view line);

struct url_parts {
    bool is_secure = false;
    endpoint at{};       ///< for a Unix socket, the host that its certificate must name
    bytes socket_path{}; ///< has a slash; empty for TCP
};

/// Reads "http[s]://HOST:PORT", also with port 0, and "unix[s]://PATH".
[[nodiscard]] std::optional<url_parts> split_url(bytes_view url);

/// Reads only URLs that another machine can dial: no Unix socket, and no port 0.
[[nodiscard]] std::optional<endpoint> parse_url(bytes_view url);

/// Gives the line these addresses. It also needs election ports, although no server listens there:
/// 2888 gets the usual 3888, unless one of the lines `among` has that port.
void set_addresses(
    ensemble_server& line, const std::vector<endpoint>& addresses, const server_list& among
);

[[nodiscard]] bool is_port_taken(const server_list& among, const endpoint& wanted);

} // namespace conclave::etcd
