/// Finds the startup plan of a data directory for `doctor`.
#pragma once

#include "server/tools/maintenance/examination.hpp"

#include <optional>
#include <string>

namespace conclave {

/// Returns nothing if `given` does not exist, or if its store is in use or damaged.
/// @param given   a configuration file, or a directory, for which default settings are assumed
/// @param report  nothing if the directory has no store
[[nodiscard]] std::optional<maintenance::planned_start> find_planned_start(
    const std::string& given,
    const maintenance::data_place& where,
    const std::optional<maintenance::directory_report>& report
);

} // namespace conclave
