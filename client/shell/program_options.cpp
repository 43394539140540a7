#include "client/shell/program_options.hpp"

#include "client/shell/manual.hpp"
#include "client/shell/version.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/text.hpp>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace conclave::shell {

namespace {

/// Options as CLI11 fills them in.
struct raw_options {
    invocation chosen;
    std::int64_t timeout_ms = 30000;
    std::int64_t connect_timeout_ms = 0;
    bool is_zkcli = false;
    bool skips_host_name = false;
    bool keeps_no_history = false;
};

/// CLI11's own check shows the type of the number to the user.
CLI::Validator milliseconds() {
    return CLI::Validator{
        [](std::string& word) {
            const auto number = text::to_number<std::int32_t>(word);
            return number && *number > 0
                       ? std::string{}
                       : fmt::format("{} is not a time: expected milliseconds, 1 or more", word);
        },
        ""};
}

void add_connection_options(CLI::App& app, raw_options& to) {
    app.add_option(
           "-s,--server",
           to.chosen.servers,
           "Servers to connect to, with an optional chroot path: host:port,host:port/path. "
           "Default: $CONCLAVE_SERVERS, or localhost:2181"
    )
        ->type_name("SERVERS");
    app.add_option(
           "--cluster",
           to.chosen.cluster,
           "Connect as the operator of the cluster for which conclaved init has written this folder"
    )
        ->type_name("DIR");
    app.add_option(
           "--tenant",
           to.chosen.tenant,
           "Work in this tenant. With the folder of conclaved init, the operator is its root"
    )
        ->check([](const std::string& name) { return name.empty() ? "the name is empty" : ""; })
        ->type_name("NAME");
    app.add_option(
           "--timeout",
           to.timeout_ms,
           "Session timeout, and time limit of each operation. Default: 30000"
    )
        ->check(milliseconds())
        ->type_name("MS");
    app.add_option(
           "--connect-timeout",
           to.connect_timeout_ms,
           "Time limit for connecting to a server. Default: 5000"
    )
        ->check(milliseconds())
        ->type_name("MS");
    app.add_flag(
        "-r,--read-only",
        to.chosen.is_read_only,
        "Allow read-only connections to servers that have no quorum"
    );
    app.add_flag(
        "--wait-for-connection,--waitforconnection",
        to.chosen.waits_for_connection,
        "Wait up to --timeout for a server before the first command"
    );
    app.add_option(
           "--client-configuration",
           to.chosen.configuration_file,
           "ZooKeeper client properties file with settings for TLS (PEM files) and SASL"
    )
        ->type_name("FILE");
    app.add_option(
           "--auth",
           to.chosen.identities,
           "Authenticate with scheme:credentials, such as digest:bob:secret; may be repeated. "
           "Default: $CONCLAVE_AUTH"
    )
        ->type_name("IDENTITY")
        ->expected(1)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    app.add_option(
           "--admin",
           to.chosen.admin,
           "Admin endpoint for why, scrub and backup. Default: $CONCLAVE_ADMIN, or the address "
           "that the servers report"
    )
        ->type_name("HOST:PORT");
    app.add_option(
           "--token-file",
           to.chosen.token_file,
           "File whose first line is the operator token for the admin endpoint. Default: "
           "$CONCLAVE_TOKEN_FILE"
    )
        ->type_name("FILE");
}

void add_login_options(CLI::App& app, login_options& to) {
    app.add_option(
           "--login",
           to.name,
           "Log in with SASL. NAME is a user who has a password, or kerberos to use the ticket "
           "from kinit"
    )
        ->type_name("NAME");
    app.add_option(
           "--password-file",
           to.password_file,
           "A file with the password for --login. Default: $CONCLAVE_PASSWORD, or a prompt"
    )
        ->type_name("FILE");
    app.add_option("--jaas", to.jaas_file, "Log in with SASL, using this JAAS file")
        ->type_name("FILE");
    app.add_option(
           "--jaas-section", to.jaas_section, "The section of the JAAS file. Default: Client"
    )
        ->type_name("NAME");
    app.add_option(
           "--server-principal",
           to.kerberos.server_principal,
           "The Kerberos principal of the servers. Default: zookeeper/HOST"
    )
        ->type_name("NAME");
}

void add_tls_options(CLI::App& app, raw_options& to) {
    app.add_flag(
        "--tls", to.chosen.uses_tls, "Use TLS, and trust the certificate authorities of the system"
    );
    app.add_option(
           "--tls-ca", to.chosen.tls.trusted, "Trust these certificate authorities instead (PEM)"
    )
        ->type_name("FILE");
    app.add_option("--tls-certificate", to.chosen.tls.certificate, "Client certificate (PEM)")
        ->type_name("FILE");
    app.add_option(
           "--tls-key", to.chosen.tls.private_key, "Private key of the client certificate (PEM)"
    )
        ->type_name("FILE");
    app.add_flag(
        "--tls-any-host",
        to.skips_host_name,
        "Do not check the host name in the certificate of a server"
    );
}

void add_etcd_options(CLI::App& app, raw_options& to) {
    app.add_option(
           "--etcd",
           to.chosen.etcd,
           "etcd client endpoints for kv: [https://]host:port,host:port. Default: the endpoints "
           "that the servers report"
    )
        ->type_name("ADDRESSES");
    app.add_option(
           "--etcd-user",
           to.chosen.etcd_user,
           "Log in as this etcd user. Default: $CONCLAVE_ETCD_USER"
    )
        ->type_name("NAME:PASSWORD");
}

const std::map<std::string, look>& looks() {
    static const std::map<std::string, look> known{{"json", look::json}, {"text", look::text}};
    return known;
}

template <class Value>
std::string invalid_word(const std::string& word, const std::map<std::string, Value>& words) {
    std::vector<std::string_view> names;
    names.reserve(words.size());
    for (const auto& [name, value] : words) {
        names.push_back(name);
    }
    return fmt::format("invalid value {}: expected {}", word, fmt::join(names, ", "));
}

/// Replaces a word by the number of its value, from which CLI11 reads an enumeration. The error
/// message of CLI11's own transformer shows these numbers to the user.
template <class Value>
CLI::Validator one_of(std::map<std::string, Value> words) {
    return CLI::Validator{
        [words = std::move(words)](std::string& word) {
            const auto found = words.find(text::lower_case(word));
            if (found == words.end()) {
                return invalid_word(word, words);
            }
            word = std::to_string(static_cast<int>(found->second));
            return std::string{};
        },
        ""};
}

void add_output_options(CLI::App& app, raw_options& to) {
    const std::map<std::string, colour_choice> colours{
        {"auto", colour_choice::automatic},
        {"always", colour_choice::always},
        {"never", colour_choice::never}};
    app.add_option(
           "-o,--output",
           to.chosen.output,
           "Output format: text, or json for one line of JSON per result"
    )
        ->transform(one_of(looks()))
        ->type_name("FORM");
    app.add_option("--color", to.chosen.colour, "auto, always or never; auto honors NO_COLOR")
        ->transform(one_of(colours))
        ->type_name("WHEN");
    app.add_flag("--production", to.chosen.is_production, "Show the prompt in red, as a warning");
    app.add_flag(
        "--zkcli", to.is_zkcli, "Print exactly what zkCli.sh prints, and exit with its codes"
    );
    app.add_flag("--no-history", to.keeps_no_history, "Do not read or write the history file");
    app.set_version_flag("-V,--version", version_text, "Show the version");
    app.set_help_flag("-h,--help", "Show this text");
}

void add_options(CLI::App& app, raw_options& to) {
    add_connection_options(app, to);
    add_login_options(app, to.chosen.login);
    add_tls_options(app, to);
    add_etcd_options(app, to);
    add_output_options(app, to);
    for (CLI::Option* const each : app.get_options()) {
        if (each->get_expected_max() > 0 && !each->check_lname("auth")) {
            each->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
        }
    }
}

std::vector<std::string> long_names(const CLI::App& app) {
    std::vector<std::string> names;
    for (const CLI::Option* const each : app.get_options()) {
        names.push_back("--" + each->get_lnames().front());
    }
    return names;
}

std::string option_usage(const CLI::Option& of) {
    const std::string name = "--" + of.get_lnames().front();
    const std::string both =
        of.get_snames().empty() ? "    " + name : fmt::format("-{}, {}", of.get_snames()[0], name);
    return of.get_expected_max() > 0 ? both + ' ' + of.get_type_name() : both;
}

std::string help_text(const CLI::App& app) {
    std::vector<std::pair<std::string, std::string>> rows;
    for (const CLI::Option* const each : app.get_options()) {
        rows.emplace_back(option_usage(*each), each->get_description());
    }
    return fmt::format(
        "Usage: conclave [OPTION]... [@ENSEMBLE] [COMMAND [ARGUMENT]...]\n\n"
        "A shell for Conclave and ZooKeeper servers. Without a command, it reads commands from "
        "its\n"
        "input. conclave help COMMAND explains a command.\n\n{}\n"
        "Options, before the command or after it (-s and -r only before it)\n{}\n"
        "@ENSEMBLE is a section of the configuration file {}:\n"
        "  [prod]\n"
        "  servers = zk1:2181,zk2:2181,zk3:2181\n"
        "  production = true\n",
        command_list(style{}),
        option_list(rows),
        usual_ensemble_file()
    );
}

} // namespace

struct option_parser::state {
    state() { add_options(app, options); }

    CLI::App app;
    raw_options options;
};

option_parser::option_parser() : state_(std::make_unique<state>()) {}

option_parser::~option_parser() = default;

std::optional<early_end> option_parser::parse(std::vector<std::string> words) {
    CLI::App& app = state_->app;
    std::reverse(words.begin(), words.end()); // CLI11 takes them from the back
    try {
        app.parse(words);
        return std::nullopt;
    } catch (const CLI::CallForHelp&) {
        return early_end{help_text(app), exit_code::done};
    } catch (const CLI::CallForVersion& version) {
        return early_end{fmt::format("{}\n", version.what()), exit_code::done};
    } catch (const CLI::ExtrasError&) {
        const std::string unknown = app.remaining().front();
        const std::string name = unknown.substr(0, unknown.find('='));
        return mistake(
            fmt::format("unknown option {}{}", name, text::suggestion(name, long_names(app)))
        );
    } catch (const CLI::ParseError& wrong) {
        return mistake(wrong.what());
    }
}

std::size_t option_parser::extent(std::string_view word) const {
    const std::string name{word.substr(0, word.find('='))};
    const CLI::Option* const option = std::as_const(state_->app).get_option_no_throw(name);
    if (option == nullptr) {
        return 0;
    }
    return option->get_expected_max() > 0 && name.size() == word.size() ? 2 : 1;
}

std::vector<program_option> option_parser::all() const {
    std::vector<program_option> all;
    for (const CLI::Option* const each : std::as_const(state_->app).get_options()) {
        all.push_back(
            {"--" + each->get_lnames().front(),
             each->get_description(),
             each->get_expected_max() > 0}
        );
    }
    return all;
}

invocation option_parser::result() const {
    const raw_options& options = state_->options;
    invocation chosen = options.chosen;
    chosen.timeout = std::chrono::milliseconds{options.timeout_ms};
    if (options.connect_timeout_ms > 0) {
        chosen.connect_timeout = std::chrono::milliseconds{options.connect_timeout_ms};
    }
    if (options.is_zkcli) {
        chosen.output = look::zkcli;
    }
    const client::tls_files& tls = chosen.tls;
    chosen.uses_tls = chosen.uses_tls || !tls.trusted.empty() || !tls.certificate.empty();
    chosen.verifies_host_name = !options.skips_host_name;
    chosen.keeps_history = !options.keeps_no_history;
    return chosen;
}

early_end mistake(std::string_view text) {
    return {
        fmt::format("conclave: {}\nUse conclave --help to list the options.\n", text),
        exit_code::usage};
}

outcome<look> parse_look(const std::string& word) {
    const auto found = looks().find(text::lower_case(word));
    return found == looks().end() ? outcome<look>{misused(invalid_word(word, looks()))}
                                  : outcome<look>{found->second};
}

} // namespace conclave::shell
