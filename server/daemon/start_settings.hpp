/// Completes the configured settings of the replica with the findings in the data directory.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/core/settings.hpp"
#include "server/daemon/storage.hpp"

#include <string>

namespace conclave {

/// `is_first_start` is false if the process starts its replica again. `damage` describes a damaged
/// checkpoint, and is empty for a sound one.
[[nodiscard]] core::settings make_start_settings(
    const configuration::settings& configured,
    const storage& disk,
    bool has_sasl,
    bool is_first_start,
    const std::string& damage
);

[[nodiscard]] bool names_other_voters(const configuration::settings& configured);

} // namespace conclave
