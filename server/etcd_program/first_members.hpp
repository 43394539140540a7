/// The members of a new cluster, with the ids that etcd would give them.
#pragma once

#include "server/etcd_program/directory/member_record.hpp"
#include "server/etcd_program/given_flags.hpp"

#include <vector>

namespace conclave::as_etcd {

struct first_member {
    etcd::member_identity identity;
    bool is_learner = false;
};

/// The members that --initial-cluster lists. It must have this member with its advertised URLs.
/// @throws start_failure
[[nodiscard]] std::vector<first_member> initial_members(const given_flags& flags);

/// Numbers the members by their peer URLs, so that lists in another order agree.
/// Precondition: one of them has the id `own`.
/// @throws start_failure if a peer URL cannot be used
[[nodiscard]] member_record record_of(std::vector<first_member> members, std::uint64_t own);

} // namespace conclave::as_etcd
