/// Answers questions about the members of a ZooKeeper ensemble.
#pragma once

#include "server/daemon/takeover_guard/old_logs.hpp"

#include <conclave/result.hpp>
#include <conclave/server_list.hpp>

#include <set>
#include <string>
#include <vector>

namespace conclave::takeover {

/// Reads the text of /zookeeper/config. A server may call itself 0.0.0.0 there; `sender`, the host
/// that the text came from, replaces that address.
[[nodiscard]] result<server_list, std::string>
parse_members(std::string_view text, const std::string& sender);

/// Writes the text that `parse_members` reads.
[[nodiscard]] std::string members_text(const server_list& members);

/// Represents a standalone server as the only member. Its client port serves as both ports.
[[nodiscard]] server_list standalone_members(const endpoint& client_address);

using fence::is_quorum;
using fence::is_voter;

/// Only the leader listens here.
[[nodiscard]] endpoint quorum_address(const ensemble_server& server);

/// A server listens here as long as it runs.
[[nodiscard]] endpoint election_address(const ensemble_server& server);

[[nodiscard]] std::vector<endpoint> quorum_addresses(const server_list& members);
[[nodiscard]] std::vector<endpoint> election_addresses(const server_list& members);

/// True if both lists have a server with the same id at the same address. Resolves names.
[[nodiscard]] bool share_a_server(const server_list& left, const server_list& right);

/// True if the new servers have the ids, addresses and votes of the old ones. Then a quorum of the
/// new servers occupies the ports that each quorum of the old ones needs. Resolves names.
[[nodiscard]] bool is_replaced_in_place(const server_list& old, const server_list& replacement);

/// Lists the lines of `wanted` that `configured` lacks or has otherwise, and the lines that only it
/// has. Resolves names.
/// @param ignored  servers that may be missing or have another address
/// @return an empty text if they agree, or have no server in common, as on other hosts
[[nodiscard]] std::string describe_difference(
    const server_list& wanted,
    const server_list& configured,
    const std::set<server_id>& ignored = {}
);

} // namespace conclave::takeover
