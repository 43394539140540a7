/// The program `etcd`: a server that takes etcd's flags, variables and file (docs/from-etcd.md).
#include "server/daemon/daemon.hpp"
#include "server/daemon/standard_streams.hpp"
#include "server/etcd_program/data_start.hpp"
#include "server/etcd_program/etcd_log.hpp"
#include "server/etcd_program/flag_settings.hpp"
#include "server/etcd_program/member_life.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/version.hpp"

#include <conclave/log_line.hpp>

#include <csignal>
#include <cstdlib>
#include <unistd.h>

namespace {

using namespace conclave;
using namespace conclave::as_etcd;

void print_help() {
    fmt::print(
        "Usage: etcd [FLAG...]\n\n"
        "Starts Conclave with the flags of etcd 3.4 to 3.7. --some-flag is also the variable\n"
        "ETCD_SOME_FLAG, and the key some-flag in the file of --config-file.\n\n"
    );
    for (const flag_rule& each : flag_table()) {
        if (each.effect == flag_effect::honoured) {
            fmt::print("  --{:<34} {}\n", each.name, each.text);
        }
    }
    fmt::print("\nRefused, because this server lacks what they ask for:\n\n");
    for (const flag_rule& each : flag_table()) {
        if (each.effect == flag_effect::refused) {
            fmt::print(
                "  --{}{}{}\n",
                each.name,
                each.neutral.empty() ? "" : ", unless it is ",
                each.neutral
            );
        }
    }
    fmt::print("\nAll other flags of etcd are accepted, and have no effect.\n");
}

void serve(const given_flags& flags) {
    std::signal(SIGPIPE, SIG_IGN); // the reader of the log may end before the server
    std::signal(SIGHUP, SIG_IGN);  // hooks of logrotate and of certificate tools send it
    std::signal(SIGCHLD, SIG_IGN); // process 1 of a container inherits the probes that time out
    configuration::loaded read = settings_of(flags);
    start_log(flags);
    log(log_level::info, "Conclave {} starts as etcd {}", program_version, etcd::default_version);
    for (const configuration::diagnostic& each : read.diagnostics) {
        log_line(
            each.level == configuration::severity::note ? log_level::info : log_level::warning,
            each.text
        );
    }
    const member_record record = prepare_start(flags, read.values);
    if (record.state == member_state::removed) {
        return log_line(log_level::warning, removed_sentence);
    }
    log_members(record);
    member_life life{read.values.data_directory, record};
    conclave::daemon server{read};
    server.run(std::bind_front(&member_life::observe, &life));
    log(log_level::info, "stopped");
}

} // namespace

int main(int count, char** values) {
    try {
        open_standard_streams();
        std::vector<std::string_view> variables;
        for (char** each = environ; *each != nullptr; ++each) {
            variables.emplace_back(*each);
        }
        const std::vector<std::string_view> words{values + std::min(count, 1), values + count};
        const given_flags flags = read_flags(words, variables);
        if (flags.is_on("help")) {
            print_help();
        } else if (flags.is_on("version")) {
            fmt::print(
                "etcd Version: {}\nConclave Version: {}\n", etcd::default_version, program_version
            );
        } else {
            serve(flags);
        }
        return EXIT_SUCCESS;
    } catch (const start_failure& problem) {
        log_last_line(problem.what());
        return problem.exit_code();
    } catch (const std::exception& problem) {
        log_last_line(problem.what());
        return exit_refused;
    }
}
