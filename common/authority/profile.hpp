/// Makes a cluster folder known to the shell, through the shell's configuration file.
#pragma once

#include <filesystem>
#include <string>

namespace conclave::authority {

/// $XDG_CONFIG_HOME/conclave/config, or the same in ~/.config; empty if neither is known.
[[nodiscard]] std::string profile_file();

/// Appends a section for the folder unless there is one, and changes no other section. The new
/// section is "default" if that name is free.
/// @return the name of the section
/// @throws std::runtime_error if the file cannot be written, or cannot hold that path
[[nodiscard]] std::string add_profile(const std::filesystem::path& cluster_root);

} // namespace conclave::authority
