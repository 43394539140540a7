/// Decides when a backup with retention needs a new snapshot, and which series it gives up.
#pragma once

#include "server/tools/maintenance/backup_directory.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace conclave::maintenance {

/// Returns the places of the series that are neither among the last `count`, nor the first of one
/// of the last `count` days. Only days with a snapshot count, so that neither an outage nor a wrong
/// clock expires all backups. Expects a `count` above 0.
[[nodiscard]] std::vector<std::size_t> expired_series(const backup_manifest& in, std::size_t count);

/// True if the last series is of another day, or its transactions have outgrown its snapshot. The
/// second rule limits the size of a series, and thus of the backup, under any write load.
/// Expects a manifest with a series.
[[nodiscard]] bool is_snapshot_due(const backup_manifest& in, std::int64_t now_ms);

} // namespace conclave::maintenance
