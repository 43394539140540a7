/// Reads the data directory of the program `etcd` into the facts of the startup plan. Nothing is
/// changed or locked.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/daemon/startup/facts.hpp"
#include "server/etcd_program/directory/member_folder.hpp"
#include "server/etcd_program/directory/member_record.hpp"

#include <optional>

namespace conclave::as_etcd {

struct member_survey {
    startup::facts found;                ///< without the flags, which the caller adds
    std::optional<member_record> record; ///< nothing if it is missing, or there is no store
};

/// @throws std::runtime_error if a file cannot be read, or the record is damaged
[[nodiscard]] member_survey
survey_member(const member_folder& folder, configuration::settings configured);

/// Takes over what a record says. `unsettled` is the state if its cluster has had no election.
void note_record(const member_record& record, startup::membership unsettled, startup::facts& into);

/// Identifies the database of etcd in the folder `member`.
/// @throws std::runtime_error if it cannot be read
[[nodiscard]] imported_files describe_etcd_files(const member_folder& folder);

} // namespace conclave::as_etcd
