/// Memberships as text: what /zookeeper/config holds, and what a reconfig request asks for
/// (zookeeper-protocol 7.4, 7.5).
#pragma once

#include "server/core/zab/membership.hpp"

#include "conclave/result.hpp"
#include "conclave/server_list.hpp"

namespace conclave::replica {

/// The lines as ZooKeeper prints them, by id, and the version. Empty if the members have no
/// addresses: a server that runs alone.
[[nodiscard]] bytes config_text(const zab::membership& from);

/// Returns the servers of both sides of a change, with their newest lines and version.
[[nodiscard]] zab::membership both_sides_of(const zab::membership_state& members);

/// The members by id, known by no storage, each with its line as its address. Weights count only
/// where there are groups, as in ZooKeeper.
[[nodiscard]] zab::membership membership_of(const server_list& from);

/// The lines of the members, without groups and weights. A server that ran alone has none.
[[nodiscard]] server_list list_of(const zab::membership& members);

/// True for a cluster that the program `etcd` has founded. All its lines have an `etcd_identity`.
[[nodiscard]] bool has_named_members(const zab::membership& members);

/// True for a participant that observes until it has caught up. The leader then gives it its vote.
[[nodiscard]] bool awaits_vote(const zab::member& which);

/// Which memberships an operator may ask for; each is a key of the configuration.
struct reconfig_rules {
    bool standalone_enabled = true; ///< then fewer than two voters are refused
    bool multi_address_enabled = false;
    bool extended_types_enabled = false;
};

/// The lists are as in the configuration file. With `new_members`, the other two do not count.
struct membership_request {
    std::optional<bytes_view> joining;
    std::optional<bytes_view> leaving;
    std::optional<bytes_view> new_members;
    std::int64_t current_config{}; ///< the version that it changes; -1: any
};

enum class membership_error { bad_version, bad_arguments };

/// The membership that `request` makes of `current`, without storages; perhaps with ids that are
/// not possible.
/// @return bad_version if the request is for another version than the current one; bad_arguments if
/// it cannot be understood, a change by lists is asked for where there are groups, two servers
/// would share an address, or the voters would be too few.
[[nodiscard]] result<zab::membership, membership_error> reconfigured(
    const zab::membership& current, const membership_request& request, const reconfig_rules& rules
);

/// Whether sessions can tell these servers apart. ZooKeeper does not ask, so this comes after all
/// that it asks.
[[nodiscard]] bool are_ids_possible(const zab::membership& members, const reconfig_rules& rules);

} // namespace conclave::replica
