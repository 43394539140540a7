/// How the offline commands name the data directory of a server.
#pragma once

#include "server/configuration/load.hpp"
#include "server/tools/maintenance/backup_state.hpp"
#include "server/tools/maintenance/data_place.hpp"

#include <CLI/CLI.hpp>

#include <optional>
#include <string>

namespace conclave {

/// Adds the option --log-dir. `otherwise`: a sentence that says what the default is.
void add_log_directory(CLI::App& to, std::string& directory, const std::string& otherwise);

/// Reads a file that was named instead of a data directory.
/// @return nothing if it is not a usable configuration; the reason was printed
[[nodiscard]] std::optional<configuration::loaded>
load_named_configuration(const std::string& file, configuration::load_options options = {});

/// The directories that a configuration file names, or `given` itself if it is a directory.
/// @return nothing if the configuration file has errors, which were printed
[[nodiscard]] std::optional<maintenance::data_place>
find_data(const std::string& given, std::string log);

/// The directories of a server: `given` and `log`, or those that the configuration file `given`
/// names.
/// @return nothing if there is an error, which was printed
[[nodiscard]] std::optional<maintenance::data_place>
find_place(const std::string& given, std::string log);

/// The options --to-zxid and --to-time.
struct target_arguments {
    std::string to_zxid;
    std::string to_time;

    void add_options(CLI::App& to);

    /// @return an error message if the zxid or the time cannot be parsed; else an empty string
    [[nodiscard]] std::string
    parse(const CLI::App& given, maintenance::backup_target& target) const;
};

} // namespace conclave
