/// Turns the folder of a host into the systemd service of this machine.
#pragma once

#include "server/configuration/configuration.hpp"

#include <filesystem>

namespace conclave::cluster {

/// A repetition finishes an interrupted installation, or updates a complete one. It restarts the
/// server only for changes that a running server does not read.
/// @param checked  the result of `check_host_folder`
/// @return the settings of the service, which is enabled and started
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] configuration::settings
install_service(const std::filesystem::path& folder, const configuration::settings& checked);

} // namespace conclave::cluster
