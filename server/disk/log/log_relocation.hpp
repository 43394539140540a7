/// What happens when the transaction log is not where the configuration says.
///
/// Import and restore put the log into dataDir unless they know a dataLogDir, and operators add or
/// remove that key later. `data_directory::open` calls what changes files, under its locks.
#pragma once

#include "server/disk/log/data_directory.hpp"

#include <string>

namespace conclave::txnlog {

/// A data directory, and where the configuration wants its log.
struct log_places {
    std::string folder; ///< Conclave's own in dataDir
    std::string log;    ///< the directory of the segments
    unique_id storage{};
};

/// Moves the log from dataDir to the directory `where.log`, which exists, if that has none. Each
/// transaction is durable in one of the two places all the time. After an interruption, the next
/// start continues with `finish_log_move`, or begins again.
///
/// Leaves everything alone if the log has been in a dataLogDir before: then it is missing there,
/// and what lies in dataDir is an old copy.
/// @throws data_directory_error
void move_log_out_of_data_directory(file_system& files, const log_places& where);

/// Removes the rest of what has been copied whole. `folder` is Conclave's own in dataDir.
/// @throws data_directory_error
void finish_log_move(file_system& files, const std::string& folder);

/// For who looks at a stopped server: the directory of the log with which it would start. An empty
/// `log_data_directory` means that the caller does not know whether there is a dataLogDir.
[[nodiscard]] std::string find_log(
    file_system& files, const std::string& data_directory, const std::string& log_data_directory
);

/// Notes durably in dataDir where the log is. @throws data_directory_error
void note_log_place(file_system& files, const log_places& where);

/// True if `directory` has a log that this data directory wrote before a quarantine, which keeps
/// the cluster id.
[[nodiscard]] bool
holds_earlier_log(file_system& files, const std::string& directory, const data_identity& identity);

/// The directory in a dataLogDir where the log was at the last start, if it still is there and the
/// configuration wants it in another one. Else empty.
[[nodiscard]] std::string find_log_elsewhere(file_system& files, const log_places& where);

} // namespace conclave::txnlog
