/// The folder `member`, in which etcd keeps its data.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"
#include "server/etcd_program/member_record.hpp"

namespace conclave::as_etcd {

/// True if it holds a database of etcd.
[[nodiscard]] bool has_etcd_data(const std::string& data_directory);

/// Imports the data with their members, and writes the record. After a crash it can be repeated.
/// @throws std::runtime_error if they are those of one among several members, or damaged
[[nodiscard]] member_record
import_etcd_data(const given_flags& flags, const configuration::settings& configured);

/// With etcd's data beside Conclave's, serving the wrong ones would lose writes. So the folder must
/// be the one that `record` has imported. After a copy of the whole directory, this updates
/// `record`.
/// @throws start_failure
void check_imported(const std::string& data_directory, std::optional<member_record>& record);

/// Scripts tell a first start by the absence of the folder, and reset a member by deleting it. So
/// it exists also without data of etcd.
void keep_member_folder(const std::string& data_directory);
[[nodiscard]] bool has_member_folder(const std::string& data_directory);

} // namespace conclave::as_etcd
