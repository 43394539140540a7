#include "server/disk/log/posix_file_system.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/planned_start.hpp"
#include "server/tools/commands/progress_display.hpp"
#include "server/tools/maintenance/examination.hpp"

#include <fmt/format.h>

#include <cstdlib>

namespace conclave {

int run_doctor(int count, char** values) {
    std::string given;
    std::string log_directory;
    bool as_json = false;
    CLI::App command{
        "Check the data directory of a stopped server: list its contents, verify all checksums, "
        "and print the startup plan and what to do about each problem. Nothing is changed.",
        "conclaved doctor"};
    command.add_option("directory", given, "dataDir of the server, or its configuration file")
        ->required()
        ->option_text("DIRECTORY");
    add_log_directory(
        command, log_directory, "Default: the log directory that the server used at its last start"
    );
    command.add_flag("--json", as_json, "Print the report as JSON");
    command.footer(
        "Examples:\n"
        "  conclaved doctor /var/lib/conclave\n"
        "  conclaved doctor /etc/conclave/conclave.cfg\n\n"
        "Exit codes: 0 a server can start with this data, 1 the data is corrupt or incomplete,\n"
        "or could not be verified, 2 there is no data directory, or an argument is wrong."
    );
    if (const auto done = parse(command, "[OPTIONS] DIRECTORY", count, values)) {
        return *done;
    }
    const auto where = find_data(given, log_directory);
    if (!where) {
        return exit_bad_usage;
    }
    txnlog::posix_file_system files;
    auto report = [&] {
        const progress_display display;
        return maintenance::examine(files, *where);
    }();
    const auto start = find_planned_start(given, *where, report);
    if (start && !(as_json && report)) { // scripts compare the lines of standard output
        fmt::print(stderr, "startup plan: {}: {}\n", start->action, start->reason);
    }
    if (!report) {
        return usage_error(fmt::format(
            "there is no readable folder \"conclave\" in {}: name the dataDir of a server, or its "
            "configuration file",
            where->data_directory
        ));
    }
    report->start = start;
    fmt::print("{}", as_json ? to_json(*report) : to_text(*report));
    return report->is_usable() ? EXIT_SUCCESS : exit_failed;
}

} // namespace conclave
