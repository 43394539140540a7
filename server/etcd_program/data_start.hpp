/// Decides with which data and members the program starts, and prepares the data directory.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"
#include "server/etcd_program/member_record.hpp"

namespace conclave::as_etcd {

/// Imports a folder `member` of etcd if that is safe, or finds the place of an empty member.
/// Completes `configured`, unless the member was removed; its data directory becomes the folder
/// `member`. Locks the directories until the program ends.
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] member_record
prepare_start(const given_flags& flags, configuration::settings& configured);

} // namespace conclave::as_etcd
