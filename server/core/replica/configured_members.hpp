/// The members of the ensemble according to the configuration files of its servers (decision 10).
#pragma once

#include "server/core/zab/membership.hpp"

#include <map>
#include <optional>

#include "conclave/types.hpp"

namespace conclave::replica {

/// True if both have the same ids, roles, groups and weights. Addresses do not count.
[[nodiscard]] bool lists_same_servers(const zab::membership& one, const zab::membership& other);

/// The server lines of all configuration files that this server knows: its own, and those that the
/// other servers sent when their links came up or their files changed.
///
/// Invariant: holds one list for each linked server that sends one, and the own list always.
/// Owner: the replica; core thread only. Proposes nothing: the leader decides when a change is due.
class configured_members {
public:
    configured_members(server_id self, zab::membership own);

    void learn(server_id from, zab::membership list);
    void forget(server_id gone);

    [[nodiscard]] const zab::membership& own() const { return lists_.at(self_); }

    /// Returns null if the server has no link, or has sent no list.
    [[nodiscard]] const zab::membership* list_of(server_id server) const;

    /// True if `list` has the servers of the own one, in the same roles.
    [[nodiscard]] bool agrees_with(const zab::membership& list) const;

    /// True if the files of a quorum of `members` list the same servers as `list`.
    [[nodiscard]] bool agree_on(const zab::membership& list, const zab::membership& members) const;

    /// Returns the list in the files of a quorum of `in_force` and of a quorum of itself, or null.
    [[nodiscard]] const zab::membership* agreed_list(const zab::membership& in_force) const;

    /// Gives each server the address by which the others know it: its own line may name an address
    /// that is good for listening only, such as 0.0.0.0.
    [[nodiscard]] zab::membership with_agreed_addresses(zab::membership list) const;

    [[nodiscard]] zab::membership founders() const { return with_agreed_addresses(own()); }

    /// The membership that the files ask for in place of `in_force`, without storages. Nothing if
    /// there is no difference, or while the files of a quorum of either membership do not list the
    /// same servers.
    [[nodiscard]] std::optional<zab::membership> change_of(const zab::membership& in_force) const;

    // ---- whether the files ask for a change at all ----

    /// They ask for none, until a list changes or `compare_again`.
    void settle() { is_settled_ = true; }

    /// The members or the epoch have changed.
    void compare_again() { is_settled_ = false; }

    [[nodiscard]] bool is_settled() const { return is_settled_; }

    /// How the own list differs from `in_force`, as "lacks server 3, adds server 4"; empty if it
    /// names the same servers in the same roles.
    [[nodiscard]] bytes difference_from(const zab::membership& in_force) const;

private:
    [[nodiscard]] bytes address_of(const zab::member& which, const bytes& otherwise) const;

    server_id self_;
    std::map<server_id, zab::membership> lists_;
    bool is_settled_ = false;
};

} // namespace conclave::replica
