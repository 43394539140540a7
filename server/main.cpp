#include "server/configuration/load.hpp"
#include "server/daemon/command_line/arguments.hpp"
#include "server/daemon/command_line/tools.hpp"
#include "server/daemon/daemon.hpp"
#include "server/daemon/file_check.hpp"
#include "server/daemon/import_check.hpp"
#include "server/daemon/log_output.hpp"
#include "server/daemon/old_data.hpp"
#include "server/daemon/port_list.hpp"
#include "server/daemon/service_manager.hpp"
#include "server/daemon/standard_streams.hpp"
#include "server/daemon/takeover_guard.hpp"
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
#include <string_view>
#include <vector>

namespace {

using namespace conclave;

/// What ZooKeeper answers to a configuration that it cannot use (zookeeper-protocol 12.1).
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

int check(const configuration::loaded& read, bool checks_machine) {
    for (const configuration::diagnostic& each : read.diagnostics) {
        fmt::print(stderr, "{}\n", to_string(each));
    }
    std::vector<std::string> problems;
    if (read.usable()) {
        set_log_sink(&print_warning, log_level::warning);
        if (checks_machine) {
            problems = problems_in_files(read);
        }
        std::ranges::move(port_conflicts(read.values), std::back_inserter(problems));
    }
    const std::string& file = read.values.configuration_file;
    for (const auto& old :
         {find_bad_import(read.values), find_old_data_before_first_start(read.values)}) {
        if (!old || !read.usable() || !checks_machine) {
            continue;
        }
        if (old->prevents_start) {
            problems.push_back(old->text);
        } else {
            fmt::print(stderr, "{}: warning: {}\n", file, old->text);
        }
    }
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
    std::signal(SIGPIPE, SIG_IGN); // whoever reads the log may end before the server
    std::signal(SIGHUP, SIG_IGN);  // hooks of logrotate and of certificate tools send it
    // Process 1 of a container gets what others leave behind, such as probes that timed out. The
    // server itself starts no processes, so nobody waits for one: the kernel removes those that
    // end.
    std::signal(SIGCHLD, SIG_IGN);
    print_log_lines(read.values.log_level_lowest);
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
    const fence::takeover_folder takeover{read.values.data_directory};
    if (takeover.must_follow(read.values.takeover.has_source()) ||
        takeover.needs_review(takeover_source_text(read.values.takeover))) {
        if (takeover.must_follow(read.values.takeover.has_source())) {
            notify_systemd("STATUS=following ZooKeeper\nREADY=1"); // it serves after the switch
        }
        return follow_zookeeper(read.values.configuration_file, given.properties);
    }
    if (const std::string refusal =
            takeover.objection_to_members(read.values.members, read.values.server);
        !refusal.empty()) {
        log(log_level::error, "not started: {}", refusal);
        return exit_bad_configuration;
    }
    const auto bad_import = find_bad_import(read.values);
    const auto old = bad_import ? bad_import : find_old_data_before_first_start(read.values);
    if (old && old->prevents_start) {
        log(log_level::error, "not started: {}", old->text);
        return exit_bad_configuration;
    }
    if (bad_import) {
        log_line(log_level::warning, bad_import->text);
    }
    conclave::daemon server{read};
    const std::jthread guard = fence::guard_old_servers(takeover);
    server.run();
    log(log_level::info, "stopped");
    return EXIT_SUCCESS;
}

} // namespace

int main(int count, char** values) {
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
