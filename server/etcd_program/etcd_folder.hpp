/// Imports the files that etcd or a restore has left in the folder `member`.
#pragma once

#include "server/etcd_program/directory/member_folder.hpp"
#include "server/etcd_program/directory/member_record.hpp"
#include "server/etcd_program/given_flags.hpp"

namespace conclave::as_etcd {

/// Imports the data with their members, and writes the record. After a crash it can be repeated.
/// @throws std::runtime_error if they are those of one among several members, or damaged
[[nodiscard]] member_record import_etcd_data(const given_flags& flags, const member_folder& folder);

} // namespace conclave::as_etcd
