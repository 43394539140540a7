/// The commands of conclaved that run no server. They are a program of their own, conclaved-tools,
/// so that a server is built, and started, without them.
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace conclave {

inline constexpr int exit_bad_usage = 2;

struct tool {
    std::string_view name;
    std::string_view summary;
};

inline constexpr std::array tools{
    tool{"doctor", "check the data directory of a stopped server"},
    tool{"backup", "back up a running server, or verify a backup"},
    tool{"restore", "create a data directory from a backup, or extract a subtree"},
    tool{"import", "create a data directory from the files of ZooKeeper or etcd"},
    tool{"mirror", "copy a running etcd into a data directory, until the switch"},
};

/// Also the names by which `conclave`, the shell, calls the commands.
[[nodiscard]] constexpr std::array<std::string_view, 7> tool_names() {
    return {"doctor", "backup", "restore", "import", "import-zookeeper", "mirror", "help"};
}

/// Runs conclaved-tools in place of this process if the first argument names a command. The program
/// is beside conclaved, or in ../libexec/conclave.
/// @return  nothing if there is no such command; else the exit code for an error that was printed
[[nodiscard]] std::optional<int> run_tool(int count, char** values);

} // namespace conclave
