#include "server/conclaved_program/conclaved.hpp"

#include "server/configuration/load.hpp"
#include "server/daemon/command_line/arguments.hpp"
#include "server/daemon/command_line/tools.hpp"
#include "server/daemon/daemon.hpp"
#include "server/daemon/file_check.hpp"
#include "server/daemon/log_output.hpp"
#include "server/daemon/port_list.hpp"
#include "server/daemon/service_manager.hpp"
#include "server/daemon/standard_streams.hpp"
#include "server/daemon/start_facts.hpp"
#include "server/daemon/takeover_guard/old_server_guard.hpp"
#include "server/ports/sasl/mechanism.hpp"
#include "server/version.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <iterator>
#include <stdexcept>
#include <string_view>
#include <vector>

namespace conclave {

namespace {

/// ZooKeeper's exit code for a configuration that it cannot use (zookeeper-protocol 12.1).
constexpr int exit_bad_configuration = 2;

configuration::loaded load_configuration(const arguments& given) {
    const std::vector<std::string_view> words{given.positional.begin(), given.positional.end()};
    if (words.empty()) {
        return configuration::without_file();
    }
    if (words.size() == 1) {
        return configuration::load(
            given.positional.front(), {given.check_only, given.properties, given.checks_machine}
        );
    }
    return configuration::from_arguments(words);
}

log_level level_of(configuration::severity severity) {
    switch (severity) {
    case configuration::severity::note:
        return log_level::info;
    case configuration::severity::warning:
        return log_level::warning;
    case configuration::severity::error:
        return log_level::error;
    }
    return log_level::error;
}

void print_warning(log_level, std::string_view line) {
    fmt::print(stderr, "warning: {}\n", text::without_controls(line));
}

/// `--check` fails for these refusals. The others may be resolved between the check and the start.
bool is_about_unconverted_data(const startup::plan& chosen) {
    return chosen.why == startup::reason::bad_import || chosen.why == startup::reason::foreign_data;
}

void check_plan(const configuration::settings& configured, std::vector<std::string>& problems) {
    const startup::facts found = read_start_facts(configured);
    const startup::plan chosen = startup::plan_start(found);
    std::vector<std::string> remarks = warnings(chosen, found);
    if (chosen.what == startup::action::refuse) {
        (is_about_unconverted_data(chosen) ? problems : remarks).push_back(explain(chosen, found));
    }
    for (const std::string& each : remarks) {
        fmt::print(stderr, "{}: warning: {}\n", configured.configuration_file, each);
    }
}

int check(const configuration::loaded& read, bool checks_machine) {
    for (const configuration::diagnostic& each : read.diagnostics) {
        fmt::print(stderr, "{}\n", to_string(each));
    }
    std::vector<std::string> problems;
    if (read.usable()) {
        set_log_sink(&print_warning, log_level::warning);
        if (checks_machine) {
            problems = problems_in_files(read);
            check_plan(read.values, problems);
        }
        std::ranges::move(port_conflicts(read.values), std::back_inserter(problems));
    }
    const std::string& file = read.values.configuration_file;
    for (const std::string& each : problems) {
        fmt::print(stderr, "{}{}error: {}\n", file, file.empty() ? "" : ": ", each);
    }
    if (!read.usable() || !problems.empty()) {
        fmt::print(stderr, "the configuration cannot be used\n");
        return exit_bad_configuration;
    }
    for (const std::string& line : configuration::describe(read.values)) {
        fmt::print("{}\n", line);
    }
    return EXIT_SUCCESS;
}

int serve(const configuration::loaded& read, const arguments& given) {
    std::signal(SIGPIPE, SIG_IGN); // the reader of the log may end before the server
    std::signal(SIGHUP, SIG_IGN);  // hooks of logrotate and of certificate tools send it
    // Process 1 of a container gets what others leave behind, such as probes that timed out. The
    // server itself starts no processes, so it never waits for one: the kernel removes those that
    // end.
    std::signal(SIGCHLD, SIG_IGN);
    print_log_lines(read.values.log_level_lowest);
    start_log_threads();
    for (const configuration::diagnostic& each : read.diagnostics) {
        log_line(level_of(each.level), to_string(each));
    }
    if (!read.usable()) {
        log(log_level::error, "not started: the configuration cannot be used");
        return exit_bad_configuration;
    }
    log(log_level::info, "conclaved {} starts", program_version);
    for (const std::string& line : configuration::describe(read.values)) {
        log(log_level::debug, "configuration {}", line);
    }
    const startup::facts found = read_start_facts(read.values);
    const startup::plan chosen = startup::plan_start(found);
    if (chosen.what == startup::action::follow) {
        announce_plan(found);
        if (chosen.why == startup::reason::takeover_wanted) {
            notify_systemd("STATUS=following ZooKeeper\nREADY=1"); // it serves after the switch
        }
        flush_log();
        return follow_zookeeper(read.values.configuration_file, given.properties);
    }
    if (chosen.what == startup::action::refuse) {
        if (!is_about_unconverted_data(chosen) && chosen.why != startup::reason::minority_copy) {
            throw std::runtime_error{explain(chosen, found)};
        }
        log(log_level::error, "not started: {}", explain(chosen, found));
        return exit_bad_configuration;
    }
    conclave::daemon server{read, found};
    runtime::worker guard{"guard"};
    fence::guard_old_servers({read.values.data_directory}, guard);
    server.run();
    log(log_level::info, "stopped");
    return EXIT_SUCCESS;
}

} // namespace

int run_conclaved(int count, char** values) {
    try {
        open_standard_streams();
        if (const std::optional<int> done = run_tool(count, values)) {
            return *done;
        }
        int exit_code = EXIT_SUCCESS;
        const std::optional<arguments> given = parse_arguments(count, values, exit_code);
        if (!given) {
            return exit_code;
        }
        const configuration::loaded read = load_configuration(*given);
        sasl::select_kerberos_file(read.values.sasl);
        return given->check_only ? check(read, given->checks_machine) : serve(read, *given);
    } catch (const std::exception& problem) {
        print_log_lines(log_level::info);
        log(log_level::error, "not serving: {}", problem.what());
        return EXIT_FAILURE;
    }
}

} // namespace conclave
