/// The configuration file of the shell, in which ensembles have names: `conclave @prod ls /`.
#pragma once

#include "client/shell/failure.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace conclave::shell {

/// One line "key = value". The key is the long name of an option of the program.
struct ensemble_setting {
    std::string key;
    std::string value;
};

struct named_ensemble {
    std::string name;
    std::vector<ensemble_setting> settings;
};

struct ensemble_file {
    std::string file_name;
    std::vector<named_ensemble> ensembles;

    /// Null if there is none of this name.
    [[nodiscard]] const named_ensemble* find(std::string_view name) const;
};

/// The section that applies if the command line and the environment name no servers.
inline constexpr std::string_view default_ensemble = "default";

/// Reads sections "[name]" with lines "key = value". Text after a space and a # is a comment,
/// except within quotes. "servers" is "server". `home` replaces the ~ of a value "~/...".
[[nodiscard]] outcome<ensemble_file>
parse_ensembles(std::string_view text, const std::string& file_name, const std::string& home);

/// $XDG_CONFIG_HOME/conclave/config, or in ~/.config; "" if neither is known.
[[nodiscard]] std::string usual_ensemble_file();

/// The value of a variable of the environment; "" if it is not set.
[[nodiscard]] std::string environment_variable(const char* name);

/// The usual file. Without ensembles if it does not exist.
[[nodiscard]] outcome<ensemble_file> read_usual_ensembles();

} // namespace conclave::shell
