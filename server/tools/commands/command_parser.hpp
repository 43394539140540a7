/// Exit codes, errors and the layout of `--help`, shared by the commands of conclaved-tools.
#pragma once

#include <CLI/CLI.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace conclave {

constexpr int exit_failed = 1; ///< also: damage was found
constexpr int exit_bad_usage = 2;

/// Prints an error. @return  the exit code for it
[[nodiscard]] int usage_error(std::string_view sentence);
[[nodiscard]] int failure(std::string_view sentence);

/// Parses the arguments after the name of a command. The help has the same shape as that of the
/// commands of `conclave`, because manual pages are made from both: usage, description, arguments,
/// options, examples, exit codes. The footer of `command` contains the last two.
///
/// @param usage  the arguments in the first line of the help, such as "[OPTIONS] DIRECTORY"
/// @return  an exit code if the command must not run: the help or an error was printed
[[nodiscard]] std::optional<int>
parse(CLI::App& command, const std::string& usage, int count, char** values);

/// Adds an option with a value, which the help calls `unit`: FILE, SECONDS and so on.
template <class Value>
CLI::Option* add_option(
    CLI::App& to,
    const std::string& name,
    const std::string& unit,
    Value& value,
    const std::string& description
) {
    return to.add_option(name, value, description)->option_text(unit);
}

} // namespace conclave
