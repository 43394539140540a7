/// The program `etcd`: a server that takes etcd's flags, variables and file (docs/from-etcd.md).
#include "server/conclaved_program/conclaved.hpp"
#include "server/daemon/daemon.hpp"
#include "server/daemon/standard_streams.hpp"
#include "server/etcd_program/data_start.hpp"
#include "server/etcd_program/etcd_log.hpp"
#include "server/etcd_program/flag_settings.hpp"
#include "server/etcd_program/member_life.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/etcd_program/takeover/commands.hpp"
#include "server/version.hpp"

#include <conclave/log_line.hpp>
#include <conclave/text.hpp>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <thread>
#include <unistd.h>

namespace {

using namespace conclave;
using namespace conclave::as_etcd;

void print_flags(flag_effect effect) {
    for (const flag_rule& each : flag_table()) {
        if (each.effect == effect) {
            fmt::print("  --{:<34} {}\n", each.name, each.text);
        }
    }
}

void print_help() {
    fmt::print(
        "Usage: etcd [FLAG...]\n"
        "       etcd follow [FLAG...]    replicate the local etcd member (pass its flags), and\n"
        "                                replace that member at the switch\n"
        "       etcd switch [--check]    switch all members to their copies; reads "
        "ETCDCTL_ENDPOINTS,\n"
        "                                _CACERT, _CERT, _KEY and _USER (docs/from-etcd.md)\n\n"
        "This is conclave-etcd, Conclave's drop-in replacement for etcd. It accepts the flags of\n"
        "etcd 3.4 to 3.7. You can also set --some-flag with the environment variable\n"
        "ETCD_SOME_FLAG, or as some-flag in the file given by --config-file.\n\n"
    );
    print_flags(flag_effect::honoured);
    fmt::print("\nAccepted with a warning, because they have no effect:\n\n");
    print_flags(flag_effect::warned);
    fmt::print("\nRefused, because this server does not have these features:\n\n");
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
    fmt::print("\nAll other etcd flags are accepted and have no effect.\n");
}

int run_switch(std::span<const std::string_view> words) {
    const bool checks_only = words.size() == 1 && words.front() == "--check";
    if (!words.empty() && !checks_only) {
        const bool wants_help = words.front() == "--help" || words.front() == "-h";
        fmt::print(
            wants_help ? stdout : stderr,
            "Usage: etcd switch [--check]\n"
            "With --check, the copies prepare for the switch, but do not switch. There are no\n"
            "other flags. Specify the cluster as for etcdctl, with the environment variables\n"
            "ETCDCTL_ENDPOINTS, _CACERT, _CERT, _KEY, _USER and _PASSWORD.\n"
        );
        return wants_help ? EXIT_SUCCESS : exit_bad_flag;
    }
    std::signal(SIGPIPE, SIG_IGN);
    try {
        switch_from_etcd(checks_only);
        return EXIT_SUCCESS;
    } catch (const std::runtime_error& problem) {
        fmt::print(stderr, "etcd switch: {}\n", problem.what());
        return exit_refused;
    }
}

/// After a switch, a supervisor may start etcd again and again. It holds the ports for a moment,
/// until it finds its files gone.
void run_server(const configuration::loaded& read, const prepared_member& prepared) {
    const auto& [record, found] = prepared;
    const bool has_switched = found.migration.takeover == startup::takeover_state::switched;
    constexpr int attempt_count_max = 100;
    for (int attempt = 1;; ++attempt) {
        try {
            member_life life{read.values.data_directory, record};
            return conclave::daemon{read, found}.run(std::bind_front(&member_life::observe, &life));
        } catch (const std::runtime_error& problem) {
            const bool is_port_taken =
                std::strstr(problem.what(), std::strerror(EADDRINUSE)) != nullptr;
            if (!has_switched || !is_port_taken || attempt == attempt_count_max) {
                throw;
            }
            std::this_thread::sleep_for(std::chrono::milliseconds{20});
        }
    }
}

/// Operators of etcd state the number of CPUs in GOMAXPROCS. Go ignores an invalid value too.
void apply_cpu_count(net::network_settings& network) {
    const char* const value = std::getenv("GOMAXPROCS");
    const auto count = text::to_number<unsigned>(value != nullptr ? value : "");
    if (count && *count > 0) {
        network.io_threads = static_cast<int>(net::io_thread_count(network.io_threads, *count));
    }
}

bool has_had_leader(const std::string& member) {
    const std::optional<member_record> record = read_record(member);
    return record && record->version != zxid{};
}

void serve(const given_flags& flags, bool follows) {
    std::signal(SIGPIPE, SIG_IGN); // the reader of the log may end before the server
    std::signal(SIGHUP, SIG_IGN);  // hooks of logrotate and of certificate tools send it
    std::signal(SIGCHLD, SIG_IGN); // process 1 of a container inherits the probes that time out
    configuration::loaded read = settings_of(flags);
    apply_cpu_count(read.values.network);
    start_log(flags);
    log(log_level::info, "Conclave {} starts as etcd {}", program_version, etcd::default_version);
    for (const configuration::diagnostic& each : read.diagnostics) {
        log_line(
            each.level == configuration::severity::note ? log_level::info : log_level::warning,
            each.text
        );
    }
    std::string rollback;
    try {
        const prepared_member prepared = prepare_start(flags, read.values, follows, [&] {
            rollback = follow_etcd(flags, read.values);
        });
        if (prepared.record.state == member_state::removed) {
            return log_line(log_level::warning, removed_sentence);
        }
        log_members(prepared.record);
        run_server(read, prepared);
    } catch (const std::runtime_error&) {
        if (!rollback.empty() && !has_had_leader(data_directory_of(flags) + "/member")) {
            log_line(log_level::error, rollback);
        }
        throw;
    }
    log(log_level::info, "stopped");
}

} // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): only the report of a failure can still throw
int main(int count, char** values) {
    // The two servers have nearly all code in common, so the container image has one file for both.
    if (std::string_view{program_invocation_short_name} == "conclaved") {
        return run_conclaved(count, values);
    }
    try {
        open_standard_streams();
        std::vector<std::string_view> variables;
        for (char** each = environ; *each != nullptr; ++each) {
            variables.emplace_back(*each);
        }
        const std::vector<std::string_view> words{values + std::min(count, 1), values + count};
        const std::string_view first = words.empty() ? "" : words.front();
        if (first == "switch") {
            return run_switch(std::span{words}.subspan(1));
        }
        const bool follows = first == "follow";
        const given_flags flags = read_flags(std::span{words}.subspan(follows ? 1 : 0), variables);
        if (flags.is_on("help")) {
            print_help();
        } else if (flags.is_on("version")) {
            fmt::print(
                "etcd Version: {}\nConclave Version: {}\n", etcd::default_version, program_version
            );
        } else {
            serve(flags, follows);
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
