/// Follows the etcd on this machine until a switch has fenced it (decision 22).
#pragma once

#include "server/etcd_program/given_flags.hpp"
#include "server/etcd_program/takeover/old_member.hpp"
#include "server/etcd_program/takeover/takeover_files.hpp"
#include "server/tools/from_etcd/etcd_source.hpp"

namespace conclave::as_etcd {

/// Holds what all phases of one member's takeover use.
struct takeover_context {
    const given_flags& flags;
    const configuration::settings& configured;
    migration::etcd_source source;
    const old_member old{configured};
    const takeover_files files{old.folder()};
    /// Etcd's log after the snapshot that the users come from. It is read ahead, so the pause is
    /// short.
    std::optional<migration::log_tail> tail{};
};

/// Makes a new copy, and returns once it is sealed and its vote was sent. It logs whether the copy
/// is ready, and tries again whenever etcd fails.
/// @throws std::runtime_error if the data cannot be copied
void copy_until_sealed(takeover_context& in);

/// Says why these members cannot be switched; empty if they can.
[[nodiscard]] std::string objection_to_cluster(
    const std::vector<migration::listed_member>& members, const migration::member_status& status
);

} // namespace conclave::as_etcd
