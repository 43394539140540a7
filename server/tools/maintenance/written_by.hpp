/// How far a backup reaches at a moment, although clocks may have been wrong.
#pragma once

#include "server/tools/maintenance/backup_directory.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::maintenance {

/// The last transaction in the backup with a time up to `time_ms`; nothing if all are later.
///
/// Times go back where a clock was ahead and has been set right. So a later time does not end the
/// search, and transactions before the one that is found may have one. The time of a clock that had
/// not been set counts as none. Files whose damage is in the way are left to whoever replays them.
[[nodiscard]] std::optional<zxid>
last_written_by(const backup_directory& from, std::int64_t time_ms);

} // namespace conclave::maintenance
