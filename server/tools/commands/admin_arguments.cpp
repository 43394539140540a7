#include "server/tools/commands/admin_arguments.hpp"

#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/secret_file.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <cstdlib>

namespace conclave {

namespace {

/// "Bearer TOKEN" or "digest NAME:PASSWORD", from the first line of a file.
result<std::string, std::string>
read_authorization(const std::string& scheme, const std::string& file) {
    const auto line = read_secret(file);
    return line ? result<std::string, std::string>{scheme + " " + *line} : line;
}

void add_tls_options(CLI::App& to, remote::tls_files& keys) {
    add_option(
        to,
        "--ca",
        "FILE",
        keys.trusted,
        "With https: the trusted CA certificates (PEM). Default: the system's CAs"
    );
    auto* const certificate = add_option(
        to,
        "--certificate",
        "FILE",
        keys.certificate,
        "With https: the client certificate (PEM). Default: none"
    );
    add_option(to, "--key", "FILE", keys.private_key, "With --certificate: its private key (PEM)")
        ->needs(certificate);
}

/// The token or password that was given; empty without.
result<std::string, std::string> authorization_of(const admin_arguments& given) {
    if (!given.token_file.empty()) {
        return read_authorization("Bearer", given.token_file);
    }
    if (!given.credentials_file.empty()) {
        return read_authorization("digest", given.credentials_file);
    }
    const char* const usual = std::getenv("CONCLAVE_TOKEN_FILE");
    if (usual != nullptr && usual[0] != '\0') {
        return read_authorization("Bearer", usual);
    }
    return std::string{};
}

} // namespace

void admin_arguments::add_options(CLI::App& to) {
    add_option(
        to,
        "-a,--admin",
        "[https://]HOST:PORT",
        address,
        "The admin endpoint of any server of the ensemble. If you list several, separated by "
        "commas, the first reachable endpoint is used. Default: $CONCLAVE_ADMIN, or localhost:2180"
    );
    auto* const token = add_option(
        to,
        "--token-file",
        "FILE",
        token_file,
        "Authenticate as an operator with the token in the first line of FILE. Default: "
        "$CONCLAVE_TOKEN_FILE, or the token that the server has created, if it runs on this machine"
    );
    add_option(
        to,
        "--credentials-file",
        "FILE",
        credentials_file,
        "Authenticate with the NAME:PASSWORD in the first line of FILE (scheme digest)"
    )
        ->excludes(token);
    add_option(
        to,
        "--timeout",
        "SECONDS",
        timeout_s,
        fmt::format(
            "Give up if the server sends nothing for this long, 1 to 86400. Default: {}", timeout_s
        )
    )
        ->check(CLI::Range(1, 86'400));
    add_tls_options(to, keys);
}

result<std::vector<admin_address>, std::string> admin_arguments::servers() const {
    const char* const usual = std::getenv("CONCLAVE_ADMIN");
    const std::string addresses = !address.empty()                       ? address
                                  : usual != nullptr && usual[0] != '\0' ? usual
                                                                         : "localhost:2180";
    const auto authorization = authorization_of(*this);
    if (!authorization) {
        return unexpected{authorization.error()};
    }
    std::vector<admin_address> found;
    const auto shared_keys = std::make_shared<remote::tls_client>(keys);
    for (const std::string& each : text::parse_words(addresses)) {
        auto from = parse_admin_address(each);
        if (!from) {
            return unexpected{from.error()};
        }
        from->keys = shared_keys;
        from->patience = std::chrono::seconds{timeout_s};
        from->authorization = *authorization;
        found.push_back(*std::move(from));
    }
    if (found.empty()) {
        return unexpected{std::string{"--admin names no admin endpoint"}};
    }
    return found;
}

} // namespace conclave
