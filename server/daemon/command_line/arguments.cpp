#include "server/daemon/command_line/arguments.hpp"

#include "server/daemon/command_line/tools.hpp"
#include "server/version.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <getopt.h>

namespace conclave {

namespace {

constexpr std::size_t positional_count_max = 4;

constexpr std::string_view help_begin = R"(Usage: conclaved [--check] [FILE] [-DKEY=VALUE...]
       conclaved PORT DATADIR [TICKTIME] [MAXCNXNS]
       conclaved COMMAND [ARGUMENT...]

Run a Conclave server for ZooKeeper and etcd clients.

FILE is a configuration file in the syntax of zoo.cfg. PORT and DATADIR are the settings of a
standalone server. Without arguments, a standalone server listens on 127.0.0.1:2181 and keeps its
data in ./conclave-data.

Options:
  --check     check the configuration, print every problem and the resulting settings, and exit
              without starting a server. --check=syntax checks only FILE itself, which is useful
              if the file is meant for another machine
  -DKEY=VALUE add a setting that FILE does not contain
  --version   print the version
  -h, --help  print this help

Commands:
)";

constexpr std::string_view help_end = R"(
Examples:
  conclaved /etc/conclave/conclave.cfg
  conclaved --check /etc/conclave/conclave.cfg
  conclaved 2181 /var/lib/conclave
  conclaved init cluster s1.example.org s2.example.org s3.example.org
  conclaved backup /backup/conclave

Exit codes: 0 success, 1 the server or command failed, 2 the configuration or an argument is wrong.
)";

void print_help() {
    fmt::print("{}", help_begin);
    for (const tool& each : tools) {
        fmt::print("  {:<11}  {}\n", each.name, each.summary);
    }
    fmt::print("  {:<11}  {}\n{}", "help", "print the help of a command", help_end);
}

int usage_error(const std::string& sentence) {
    const bool has_suggestion = sentence.ends_with('?');
    fmt::print(
        stderr,
        "{}{}\n",
        sentence,
        has_suggestion ? "" : "; conclaved --help lists options and commands"
    );
    return exit_bad_usage;
}

/// Most likely a mistyped command: neither a file nor a port. @return  an error message, or an
/// empty string
std::string objection_to(const std::vector<std::string>& positional) {
    if (positional.size() > positional_count_max) {
        return fmt::format("{} is one argument too many", text::printable(positional.back()));
    }
    std::error_code failed; // then no server can read it either
    const std::string_view first = positional.empty() ? std::string_view{} : positional.front();
    if (first.find_first_not_of("0123456789") == std::string_view::npos ||
        first.find('/') != std::string_view::npos || std::filesystem::exists(first, failed)) {
        return {};
    }
    const std::string meant = text::suggestion(first, tool_names());
    if (positional.size() == 1 && meant.empty()) {
        return {}; // a configuration file that is missing
    }
    return fmt::format("there is no command or file \"{}\"{}", text::printable(first), meant);
}

std::string unknown_option(std::string_view word) {
    constexpr std::array<std::string_view, 3> known{"--check", "--version", "--help"};
    // A single letter can be part of a group: -xh.
    const std::string name =
        word.starts_with("--")
            ? text::printable(word.substr(0, word.find('=')))
            : fmt::format("-{}", text::printable(std::string(1, static_cast<char>(::optopt))));
    return fmt::format("there is no option {}{}", name, text::suggestion(name, known));
}

} // namespace

std::optional<arguments> parse_arguments(int count, char** values, int& exit_code) {
    constexpr option known[] = {
        {"check", optional_argument, nullptr, 'c'},
        {"version", no_argument, nullptr, 'v'},
        {"help", no_argument, nullptr, 'h'},
        {}};
    arguments parsed;
    ::opterr = 0; // the messages are ours
    for (int found = 0; (found = ::getopt_long(count, values, ":hD:", known, nullptr)) != -1;) {
        switch (found) {
        case 'c':
            if (::optarg != nullptr && std::string_view{::optarg} != "syntax") {
                exit_code = usage_error("--check takes no other value than syntax");
                return std::nullopt;
            }
            parsed.check_only = true;
            parsed.checks_machine = ::optarg == nullptr;
            break;
        case 'D':
            parsed.properties.emplace_back(::optarg);
            break;
        case ':':
            exit_code = usage_error("-D needs KEY=VALUE");
            return std::nullopt;
        case 'v':
            fmt::print("conclaved {}\n", program_version);
            exit_code = EXIT_SUCCESS;
            return std::nullopt;
        case 'h':
            print_help();
            exit_code = EXIT_SUCCESS;
            return std::nullopt;
        default:
            exit_code = usage_error(unknown_option(values[::optind - 1]));
            return std::nullopt;
        }
    }
    parsed.positional.assign(values + ::optind, values + count);
    if (parsed.positional == std::vector<std::string>{"help"}) {
        print_help();
        exit_code = EXIT_SUCCESS;
        return std::nullopt;
    }
    if (const std::string objection = objection_to(parsed.positional); !objection.empty()) {
        exit_code = usage_error(objection);
        return std::nullopt;
    }
    if (!parsed.properties.empty() && parsed.positional.size() != 1) {
        exit_code = usage_error("-D needs a configuration file");
        return std::nullopt;
    }
    return parsed;
}

} // namespace conclave
