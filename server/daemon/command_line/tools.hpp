/// The commands of conclaved that run no server. They are a program of their own, conclaved-tools,
/// so that a server is built, and started, without them.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace conclave {

inline constexpr int exit_bad_usage = 2;

struct tool {
    std::string_view name;
    std::string_view summary;
};

inline constexpr std::array tools{
    tool{"init", "write the configuration and the certificates of a secure cluster"},
    tool{"install", "install a host's folder from init as the systemd service"},
    tool{"doctor", "check the data directory of a stopped server"},
    tool{"backup", "back up a running server, or verify a backup"},
    tool{"restore", "create a data directory from a backup, or extract a subtree"},
    tool{"import", "create a data directory from the files of ZooKeeper or etcd"},
    tool{"load", "load a tenant of a running cluster from such files, or from a backup"},
    tool{"mirror", "copy a running etcd into a data directory, until mirror --finish"},
    tool{"convert", "convert the configuration of the ZooKeeper on this machine"},
    tool{"follow", "keep a copy of a running ZooKeeper, or check whether it can be taken over"},
    tool{"switch", "move the clients from ZooKeeper to the servers that follow it"},
    tool{"switch-back", "roll back: return a stopped server's data to ZooKeeper"},
};

/// Also the names by which `conclave`, the shell, calls the commands.
[[nodiscard]] constexpr auto tool_names() {
    std::array<std::string_view, tools.size() + 2> names{"import-zookeeper", "help"};
    for (std::size_t index = 0; index < tools.size(); ++index) {
        names[index + 2] = tools[index].name;
    }
    return names;
}

/// Runs conclaved-tools in place of this process if the first argument names a command. The program
/// is beside conclaved, or in ../libexec/conclave.
/// @return  nothing if there is no such command; else the exit code for an error that was printed
[[nodiscard]] std::optional<int> run_tool(int count, char** values);

/// Runs `conclaved follow` in place of this process, which becomes the server again at the switch.
/// @return  the exit code for an error that was printed
[[nodiscard]] int
follow_zookeeper(std::string configuration_file, std::vector<std::string> properties);

} // namespace conclave
