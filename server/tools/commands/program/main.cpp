/// conclaved-tools: the commands of conclaved that run no server. `conclaved doctor` runs this
/// program with the same arguments.
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <fmt/format.h>

#include <csignal>
#include <cstdlib>
#include <exception>
#include <string_view>

namespace {

struct named_command {
    std::string_view name;
    int (*run)(int count, char** values);
};

constexpr named_command commands[] = {
    {"init", conclave::run_init},
    {"install", conclave::run_install},
    {"doctor", conclave::run_doctor},
    {"backup", conclave::run_backup},
    {"restore", conclave::run_restore},
    {"load", conclave::run_load},
    {"mirror", conclave::run_mirror},
    {"convert", conclave::run_convert},
    {"follow", conclave::run_follow},
    {"switch", conclave::run_switch},
    {"switch-back", conclave::run_switch_back},
    {"import", conclave::run_import},
    {"import-zookeeper", conclave::run_import},
};

} // namespace

int main(int count, char** values) {
    std::signal(SIGCHLD, SIG_DFL); // the parent may ignore it; a command waits for its own process
    try {
        for (const named_command& each : commands) {
            if (count > 1 && each.name == values[1]) {
                return each.run(count, values);
            }
        }
        fmt::print(stderr, "this program belongs to conclaved: run conclaved --help\n");
        return 2;
    } catch (const conclave::maintenance::interruption& problem) {
        fmt::print(stderr, "{}\n", problem.what());
        return 128 + SIGINT;
    } catch (const std::exception& problem) {
        fmt::print(stderr, "{}\n", problem.what());
        return EXIT_FAILURE;
    }
}
