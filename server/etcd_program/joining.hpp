/// Finds the place of a member without data in its cluster, by the flags and by asking the others.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"
#include "server/etcd_program/member_record.hpp"

namespace conclave::as_etcd {

/// With --initial-cluster-state=new, a member that finds its cluster running joins it, so one that
/// has lost its disk rebuilds itself. Writes nothing.
/// @throws start_failure
[[nodiscard]] member_record
find_place(const given_flags& flags, const configuration::settings& configured);

/// Asks the other members. They would refuse the links of a member that was removed while it was
/// down, if its certificate has only host names.
[[nodiscard]] bool was_removed(const member_record& own, const configuration::settings& configured);

/// The listener decides about TLS between members, so no peer URL may promise something else.
/// @param of_all  false: only the URLs of this member count
/// @throws start_failure
void check_schemes(
    const given_flags& flags, const member_record& record, bool uses_tls, bool of_all
);

/// @throws start_failure for another value than new or existing
[[nodiscard]] bool joins_existing_cluster(const given_flags& flags);

} // namespace conclave::as_etcd
