#include "client/shell/program_session.hpp"

#include "client/shell/client_configuration.hpp"
#include "client/shell/ensemble_file.hpp"

#include <conclave/client/tls.hpp>
#include <conclave/log_line.hpp>

#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <unistd.h>

namespace conclave::shell {

namespace {

void print_library_error(log_level /*level*/, std::string_view line) {
    static_cast<void>(std::fputs(fmt::format("conclave: {}\n", line).c_str(), stderr));
}

constexpr std::chrono::milliseconds usual_connect_timeout{5000};
constexpr std::size_t jute_buffer_max = std::size_t{1} << 30U;
constexpr std::size_t reply_overhead_max = 1024;

bool wants_colour(colour_choice chosen, int descriptor) {
    if (chosen != colour_choice::automatic) {
        return chosen == colour_choice::always;
    }
    return isatty(descriptor) == 1 && environment_variable("NO_COLOR").empty();
}

outcome<client::settings> session_settings(const invocation& called) {
    client::settings settings;
    settings.servers = called.servers;
    settings.session_timeout = called.timeout;
    settings.connect_timeout = std::chrono::milliseconds{0}; // the shell counts by itself
    settings.is_read_only_allowed = called.is_read_only;
    settings.verifies_host_name = called.verifies_host_name;
    // Only the server knows its limit, so the shell allows all that any server may.
    settings.request_size_max = jute_buffer_max;
    settings.reply_size_max = jute_buffer_max + reply_overhead_max;
    settings.queued_bytes_max += jute_buffer_max;
    for (const std::string& identity : called.identities) {
        const std::size_t colon = identity.find(':');
        if (colon == std::string::npos) {
            return misused(
                "invalid identity: expected scheme:credentials, such as digest:bob:secret"
            );
        }
        settings.auth.push_back({identity.substr(0, colon), identity.substr(colon + 1)});
    }
    if (called.uses_tls) {
        set_log_sink(&print_library_error, log_level::error); // reports an unusable renewal
        try {
            settings.tls = client::make_tls_context(called.tls);
        } catch (const std::runtime_error& wrong) {
            return misused(wrong.what());
        }
    }
    auto login = prepare_login(called.login);
    if (!login) {
        return unexpected{login.error()};
    }
    settings.sasl = *std::move(login);
    return settings;
}

} // namespace

program_session::program_session(const invocation& called)
    : output(
          called.output,
          page{
              style{wants_colour(called.colour, STDOUT_FILENO)},
              isatty(STDOUT_FILENO) == 1 ? columns_of_terminal() : 0},
          style{wants_colour(called.colour, STDERR_FILENO)}
      ) {}

bool is_interactive() {
    return isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
}

outcome<> prepare(invocation& called, program_session& program) {
    if (!called.configuration_file.empty()) {
        if (auto read = read_client_configuration(called.configuration_file, called); !read) {
            return read;
        }
    }
    auto settings = session_settings(called);
    if (!settings) {
        return unexpected{settings.error()};
    }
    shell_settings chosen;
    chosen.session = *std::move(settings);
    chosen.operation_limit = called.timeout;
    chosen.open_limit = called.connect_timeout.value_or(
        called.waits_for_connection ? called.timeout : usual_connect_timeout
    );
    chosen.is_interactive = called.words.empty() && is_interactive();
    chosen.is_login_optional = called.login.name.empty();
    chosen.ensemble = called.ensemble;
    chosen.cluster = called.cluster;
    chosen.tenant = called.tenant;
    chosen.is_production = called.is_production;
    chosen.admin = called.admin;
    chosen.token_file = called.token_file;
    chosen.tls = called.tls;
    chosen.etcd = called.etcd;
    chosen.etcd_user = called.etcd_user;
    program.commands = std::make_unique<shell>(program.loop, program.output, std::move(chosen));
    return {};
}

} // namespace conclave::shell
