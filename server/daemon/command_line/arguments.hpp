/// The command line of conclaved, when it is to run a server.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace conclave {

struct arguments {
    bool check_only = false;
    bool checks_machine = true; ///< also the directories and other files that the keys name
    /// Nothing, a configuration file, or `port datadir [ticktime] [maxcnxns]`.
    std::vector<std::string> positional;
    std::vector<std::string> properties; ///< the values of -D
};

/// Options can stand anywhere, also after the other arguments.
/// @return nothing if the process must exit with `exit_code`: the help, the version or an error in
/// the command line was printed
[[nodiscard]] std::optional<arguments> parse_arguments(int count, char** values, int& exit_code);

} // namespace conclave
