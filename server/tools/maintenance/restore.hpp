/// Creates a data directory from a backup.
#pragma once

#include "server/disk/log/file_system.hpp"
#include "server/tools/maintenance/backup_state.hpp"
#include "server/tools/maintenance/data_place.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

namespace conclave::maintenance {

struct restore_target : backup_target {
    /// Epochs to skip if the clock is behind the backup, instead of refusing the restore.
    std::optional<std::uint32_t> epochs_passed_over;
};

struct restore_report {
    std::string snapshot;
    std::int64_t replayed_count = 0;
    zxid restored;          ///< the newest transaction of the restored state
    std::int64_t time_ms{}; ///< of that
    zxid goes_on_behind;    ///< all new zxids are greater
    std::string digest;     ///< of the state that the servers start with, hexadecimal
    std::int64_t node_count{};
    std::int64_t key_count{};
    std::string note; ///< lines for the operator; may be empty
};

/// The same backup and target give the same state on every machine, so each server of an ensemble
/// restores by itself. The first leader then jumps beyond all zxids and revisions that clients may
/// have seen (decision 6). The data directory must hold no data of Conclave.
/// @param backup  a directory, or a file with a snapshot stream
/// @return on failure a sentence that says what is wrong and what to do
[[nodiscard]] result<restore_report, std::string> restore_backup(
    txnlog::file_system& files,
    const std::filesystem::path& backup,
    const data_place& into,
    const restore_target& target
);

[[nodiscard]] std::string to_text(const restore_report& report);

} // namespace conclave::maintenance
