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

/// A restore skips so many revisions, because etcd clients may have seen them.
inline constexpr std::int64_t revisions_per_restore = 1'000'000'000;

struct restore_target : backup_target {
    /// The number of epochs to skip, so that clients never see a lower zxid than before. It must
    /// exceed the epochs since the backup: one for each election, and for each start of a
    /// standalone server. Default: enough of them, also after earlier restores (`next_epoch`).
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
/// restores by itself. The backup records where each restore continues (`restore_record`). The data
/// directory must hold no data of Conclave.
/// @param backup  a directory, or a file with a snapshot stream; the record of a file is in the
///   directory FILE.restores
/// @return on failure a sentence that says what is wrong and what to do
[[nodiscard]] result<restore_report, std::string> restore_backup(
    txnlog::file_system& files,
    const std::filesystem::path& backup,
    const data_place& into,
    const restore_target& target
);

[[nodiscard]] std::string to_text(const restore_report& report);

} // namespace conclave::maintenance
