/// Decides which logs of a crashed ZooKeeper ensemble a new server needs.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/server_list.hpp>

#include <map>
#include <optional>
#include <set>
#include <string>

namespace conclave::fence {

[[nodiscard]] inline bool is_voter(const ensemble_server& server) {
    return server.role == server_role::participant;
}

/// Applies ZooKeeper's rule: a majority of the voters, or, if there are groups, a majority of the
/// weight in a majority of the groups that have any.
[[nodiscard]] bool is_quorum(const server_list& members, function_ref<bool(server_id)> counts);

/// Assigns an old voter to each new one: that with the same id, and the others in the order of
/// their ids. Hosts do not count, because each server may name them in another way. If each new
/// voter reads the log of its old one, each quorum of them has every acknowledged write.
/// @return nothing if some quorum would not
[[nodiscard]] std::optional<std::map<server_id, server_id>>
assign_old_logs(const server_list& old, const server_list& replacement);

/// Checks the logs of a minority, named by the ids of their servers, for the new server `own`.
/// @return why they are too few, and what else would do; empty if the election makes up for them
[[nodiscard]] std::string objection_to_minority(
    const server_list& old,
    const std::set<server_id>& logs,
    const server_list& members,
    server_id own
);

} // namespace conclave::fence
