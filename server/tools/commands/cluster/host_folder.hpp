/// The folder of one host, which `conclaved init` writes and `conclaved install` reads. Failures
/// are thrown as `std::runtime_error` with a sentence for the operator.
#pragma once

#include "common/authority/cluster_folder.hpp"
#include "server/configuration/configuration.hpp"

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::cluster {

inline constexpr std::string_view configuration_name = "conclave.cfg";
inline constexpr std::string_view id_name = "data/myid";
inline constexpr std::string_view bootstrap_mark_name = "data/initialize";

/// A configuration file in two parts: `init` maintains the server lines, and the operator the rest.
struct configuration_text {
    std::string settings;
    std::vector<std::string> server_lines;

    [[nodiscard]] std::string whole() const;
};

[[nodiscard]] configuration_text read_configuration_text(const std::filesystem::path& file);

/// Creates what is missing, and updates the server lines and the trusted CAs.
/// @return true if a file has changed
bool write_host_folder(const authority::cluster_folder& in, const authority::host& of);

/// Checks the configuration and the files that it names, and returns its settings.
configuration::settings check_host_folder(const std::filesystem::path& folder);

} // namespace conclave::cluster
