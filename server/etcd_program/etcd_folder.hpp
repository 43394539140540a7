/// Imports the files that etcd or a restore has left in the folder `member`.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"
#include "server/etcd_program/member_record.hpp"

namespace conclave::as_etcd {

/// Imports the data with their members, and writes the record. After a crash it can be repeated.
/// The data directory in `configured` is the folder `member`.
/// @throws std::runtime_error if they are those of one among several members, or damaged
[[nodiscard]] member_record
import_etcd_data(const given_flags& flags, const configuration::settings& configured);

/// With etcd's data beside Conclave's, serving the wrong ones would lose writes. So a database in
/// `member` must be the one that `record` has imported.
/// @param home  the directory with the folder `conclave`
/// @throws start_failure
void check_imported(
    const std::string& member, const std::string& home, const std::optional<member_record>& record
);

} // namespace conclave::as_etcd
