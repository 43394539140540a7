#include "server/ports/sasl/mechanism.hpp"

#include "common/kerberos/kerberos.hpp"
#include "server/configuration/data_directory.hpp"
#include "server/ports/sasl/server_section.hpp"

#include <conclave/identity.hpp>
#include <conclave/log_line.hpp>

#include <openssl/rand.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>

namespace conclave::sasl {

namespace {

namespace fs = std::filesystem;

bytes random_nonce() {
    constexpr int size = 30;
    unsigned char drawn[size];
    const int status = RAND_bytes(drawn, size);
    CONCLAVE_ASSERT(status == 1);
    return base64({reinterpret_cast<const char*>(drawn), size});
}

bytes must_read(std::string_view key, const std::string& path, std::size_t size_max) {
    auto content = configuration::read_file(path, size_max);
    if (!content) {
        throw std::runtime_error{
            fmt::format("{}={} {}", key, text::printable(path), content.error())};
    }
    return *std::move(content);
}

void warn_if_public(const std::string& path) {
    std::error_code failed;
    const fs::perms permissions = fs::status(path, failed).permissions();
    if (!failed && (permissions & fs::perms::others_read) != fs::perms::none) {
        log(log_level::warning, "every user can read the secrets in {0}; run chmod o-r {0}", path);
    }
}

mechanism make_mechanism(
    password_table passwords, const std::string& file, const configuration::settings& configured
) {
    if (!configured.sasl.super_password.empty()) {
        passwords["super"] = configured.sasl.super_password;
    }
    if (passwords.empty()) {
        log(log_level::warning, "{} has no users for SASL logins; add user_NAME=\"PASSWORD\"", file
        );
    }
    warn_if_public(file);
    if (configured.secure_listeners.empty() && !configured.secure_clients.unifies_ports) {
        log(log_level::warning,
            "DIGEST-MD5 without TLS lets an eavesdropper guess passwords offline; use long random "
            "passwords, or set secureClientPort");
    }
    log(log_level::info, "SASL enabled mechanism=DIGEST-MD5 users={}", passwords.size());
    // ZooKeeper applies the name rules to these users too.
    const bool has_realms = std::ranges::any_of(passwords, [](const auto& entry) {
        return entry.first.find('@') != bytes::npos;
    });
    const auto shared = std::make_shared<const password_table>(std::move(passwords));
    return {
        [shared] { return std::make_unique<digest_md5_server>(*shared, random_nonce()); },
        has_realms ? kerberos::default_realm() : ""};
}

mechanism make_mechanism(
    const service_keys& keys, const std::string& file, const configuration::settings& configured
) {
    if (!configured.sasl.kerberos_file.empty()) { // the library would ignore a missing file
        must_read("java.security.krb5.conf", configured.sasl.kerberos_file, 1);
    }
    const std::string replay_cache = fs::path{configured.data_directory} / "logins.rcache";
    auto acceptor = kerberos::make_acceptor({keys.principal, keys.keytab, replay_cache});
    if (!acceptor) {
        throw std::runtime_error{fmt::format(
            "{}:{}: cannot accept tickets for {} with the keytab {}: {}",
            file,
            keys.line,
            text::printable(keys.principal),
            text::printable(keys.keytab),
            acceptor.error()
        )};
    }
    warn_if_public(keys.keytab);
    std::string realm = kerberos::default_realm();
    if (realm.empty() && (configured.sasl.removes_host || configured.sasl.removes_realm)) {
        log(log_level::warning,
            "the name rule DEFAULT fits no principal; set default_realm in krb5.conf");
    }
    log(log_level::info,
        "SASL enabled mechanism=GSSAPI principal={} default_realm={}",
        keys.principal,
        realm);
    return {*std::move(acceptor), std::move(realm), replay_cache};
}

/// The file may be meant for clients only. That is an error if the configuration expects logins.
void report_missing_section(const std::string& file, const configuration::sasl_options& options) {
    const std::string problem = fmt::format(
        "{}: the section {} is missing or empty, so no client can log in with SASL",
        file,
        text::printable(options.jaas_section)
    );
    if (!options.expected_by.empty()) {
        throw std::runtime_error{fmt::format(
            "{}, although {} is set; add the section, or name another with sasl.serverconfig",
            problem,
            options.expected_by
        )};
    }
    log(log_level::warning, "{}", problem);
}

} // namespace

void select_kerberos_file(const configuration::sasl_options& options) {
    if (!options.kerberos_file.empty()) {
        ::setenv("KRB5_CONFIG", options.kerberos_file.c_str(), 1);
    }
}

std::optional<mechanism> load_mechanism(const configuration::settings& configured) {
    if (configured.sasl.jaas_file.empty()) {
        return std::nullopt;
    }
    const std::string file = jaas::path_of(configured.sasl.jaas_file);
    const bytes content =
        must_read("java.security.auth.login.config", file, jaas::file_size_max + 1);
    const auto modules = jaas::read_section(content, configured.sasl.jaas_section);
    if (!modules) {
        throw std::runtime_error{to_string(modules.error(), file)};
    }
    if (modules->empty()) {
        report_missing_section(file, configured.sasl);
        return std::nullopt;
    }
    const auto section = interpret(*modules);
    if (!section) {
        throw std::runtime_error{to_string(section.error(), file)};
    }
    return std::visit(
        [&](const auto& secrets) { return make_mechanism(secrets, file, configured); }, *section
    );
}

} // namespace conclave::sasl
