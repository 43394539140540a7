/// Makes room for the first installation on a machine, where the package has started a server.
#pragma once

#include <filesystem>

namespace conclave::cluster {

/// Stops the service, and moves its store aside if no client has put data into it.
/// @param configuration_file  of the service; it may be missing
/// @param data_directory  of the new server
/// @throws std::runtime_error if there is data; a service that ran is then running again
void retire_earlier_server(
    const std::filesystem::path& configuration_file, const std::filesystem::path& data_directory
);

} // namespace conclave::cluster
