#include "client/shell/login_options.hpp"

#include "client/shell/ensemble_file.hpp"
#include "client/shell/text_input.hpp"

#include <conclave/jaas_file.hpp>

#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>
#include <termios.h>
#include <unistd.h>

namespace conclave::shell {

namespace {

/// Reads a line without echo. Ctrl-C ends the line instead of raising a signal, so the terminal is
/// always restored.
outcome<std::string> prompt_for_password(const std::string& user, const termios& usual) {
    termios silent = usual;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
    silent.c_cc[VEOL] = usual.c_cc[VINTR];
    ::tcsetattr(STDIN_FILENO, TCSANOW, &silent);
    fmt::print(stderr, "Password of {}: ", user);
    constexpr std::size_t line_size_max = 4096; // of a terminal
    std::string line(line_size_max, '\0');
    const ssize_t size = ::read(STDIN_FILENO, line.data(), line.size());
    ::tcsetattr(STDIN_FILENO, TCSANOW, &usual);
    fmt::print(stderr, "\n");
    line.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    if (!line.ends_with('\n')) {
        return failed_with(std::make_error_code(std::errc::interrupted), {});
    }
    line.pop_back();
    return line;
}

outcome<std::string> find_password(const login_options& given) {
    if (!given.password_file.empty()) {
        const auto content = read_text_file(given.password_file);
        if (!content) {
            return misused("--password-file: " + content.error().text);
        }
        return first_line(*content);
    }
    if (std::string password = environment_variable("CONCLAVE_PASSWORD"); !password.empty()) {
        return password;
    }
    if (termios usual{}; given.may_prompt && ::tcgetattr(STDIN_FILENO, &usual) == 0) {
        return prompt_for_password(given.name, usual);
    }
    return misused("--login needs a password: use --password-file, or set CONCLAVE_PASSWORD");
}

result<client::sasl_login, std::string>
login_of_module(const jaas::login_module& from, client::kerberos_login kerberos) {
    if (!from.uses_kerberos()) {
        if (from.option("username").empty() || !from.options.contains("password")) {
            return unexpected{R"(a client needs username="NAME" and password="PASSWORD")"};
        }
        return client::sasl_login{
            client::password_login{from.option("username"), from.option("password")}};
    }
    kerberos.principal = from.option("principal");
    if (from.is_on("useKeyTab") && !from.option("keyTab").empty()) {
        kerberos.keytab = jaas::path_of(from.option("keyTab"));
    } else if (from.is_on("useTicketCache")) {
        kerberos.ticket_cache = from.option("ticketCache");
    } else {
        return unexpected{
            R"(a client needs useTicketCache=true, or useKeyTab=true and keyTab="FILE")"};
    }
    return client::sasl_login{std::move(kerberos)};
}

outcome<client::sasl_login> login_of_jaas_file(const login_options& given) {
    const std::string file = jaas::path_of(given.jaas_file);
    const auto content = read_text_file(file);
    if (!content) {
        return misused("cannot use the JAAS file: " + content.error().text);
    }
    const std::string section = given.jaas_section.empty() ? "Client" : given.jaas_section;
    const auto modules = jaas::read_section(*content, section);
    if (!modules) {
        return misused(jaas::to_string(modules.error(), file));
    }
    if (modules->empty()) {
        if (given.is_section_optional && given.jaas_section.empty()) {
            return client::sasl_login{};
        }
        return misused(fmt::format(
            "{}: the section {} is missing or empty; choose another with --jaas-section",
            file,
            section
        ));
    }
    auto login = login_of_module(modules->front(), given.kerberos);
    if (!login) {
        return misused(jaas::to_string({modules->front().line, login.error()}, file));
    }
    return *std::move(login);
}

} // namespace

outcome<client::sasl_login> prepare_login(const login_options& given) {
    if (!given.kerberos_file.empty()) {
        ::setenv("KRB5_CONFIG", given.kerberos_file.c_str(), 1);
    }
    if (given.name == "kerberos") {
        return client::sasl_login{given.kerberos};
    }
    if (!given.name.empty()) {
        const auto password = find_password(given);
        if (!password) {
            return unexpected{password.error()};
        }
        return client::sasl_login{client::password_login{given.name, *password}};
    }
    if (!given.jaas_file.empty()) {
        return login_of_jaas_file(given);
    }
    if (!given.password_file.empty()) {
        return misused("--password-file needs --login USER");
    }
    return client::sasl_login{};
}

} // namespace conclave::shell
