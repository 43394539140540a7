/// Finds the place of a member without data in its cluster, by the flags and by asking the others.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/directory/member_record.hpp"
#include "server/etcd_program/given_flags.hpp"

namespace conclave::as_etcd {

/// With --initial-cluster-state=new, a member that finds its cluster running joins it, so one that
/// has lost its disk rebuilds itself. Writes nothing.
/// @throws start_failure
[[nodiscard]] member_record
find_place(const given_flags& flags, const configuration::settings& configured);

/// Asks the other members. They would refuse the links of a member that was removed while it was
/// down, if its certificate has only host names.
[[nodiscard]] bool was_removed(const member_record& own, const configuration::settings& configured);

/// A restore of a minority has no effect, because it takes the data of the running members. That is
/// right only for a member that is late for a restore of all.
void warn_of_running_cluster(const member_record& own, const configuration::settings& configured);

/// Returns the newest version of the members at the others that run Conclave: 0 before their first
/// election, and nothing if none answers.
[[nodiscard]] std::optional<zxid>
version_at_others(const member_record& own, const configuration::settings& configured);

/// Refuses a copy of another member's directory, if the flags describe a different member of the
/// same cluster.
/// @throws start_failure
void check_owner(const given_flags& flags, const member_record& record, const std::string& folder);

/// One peer URL of a first member needs a listener of its scheme. Later starts only warn: a member
/// that changes its scheme may restart before or after MemberUpdate.
/// @throws start_failure
void check_schemes(const given_flags& flags, const member_record& record);

/// @throws start_failure for another value than new or existing
[[nodiscard]] bool joins_existing_cluster(const given_flags& flags);

} // namespace conclave::as_etcd
