#include "server/configuration/resolve_sasl.hpp"

#include "server/configuration/name_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::configuration {

namespace {

constexpr std::string_view sasl_provider =
    "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

void set_or_erase(
    std::map<std::string, std::string>& lines, std::string_view key, std::string_view value
) {
    lines.erase(std::string{key});
    if (!value.empty()) {
        lines.emplace(key, value);
    }
}

std::string key_that_expects_logins(const settings& values) {
    const sasl_options& options = values.sasl;
    const sasl_options defaults;
    const std::pair<const char*, bool> keys[] = {
        {"sessionRequireClientSASLAuth", values.session_requires_sasl},
        {"enforce.auth.schemes",
         values.enforce_auth_enabled &&
             std::ranges::count(values.enforce_auth_schemes, "sasl") != 0},
        {"sasl.serverconfig", options.jaas_section != defaults.jaas_section},
        {"security.auth_to_local", options.name_rules != defaults.name_rules},
        {"kerberos.removeHostFromPrincipal", options.removes_host},
        {"kerberos.removeRealmFromPrincipal", options.removes_realm},
        {"allowSaslFailedClients", options.allows_failed_clients},
        {"SASLAuthenticationProvider.superPassword", !options.super_password.empty()}};
    for (const auto& [key, is_set] : keys) {
        if (is_set) {
            return key;
        }
    }
    for (const auto& [key, class_name] : options.providers) {
        if (class_name == sasl_provider) {
            return key;
        }
    }
    return options.super_users.empty() ? "" : options.super_users.begin()->first;
}

} // namespace

void settle_sasl(draft& from, report& out) {
    sasl_options& options = from.values.sasl;
    options.expected_by = key_that_expects_logins(from.values);
    if (!options.expected_by.empty() && options.jaas_file.empty()) {
        out.warn(
            from.given.of(options.expected_by),
            fmt::format(
                "{}: no client can log in with SASL{}; set java.security.auth.login.config to "
                "the JAAS file",
                printable(options.expected_by),
                from.values.session_requires_sasl ? ", so every client will be rejected" : ""
            )
        );
    }
    for (const auto& [key, class_name] : options.providers) {
        if (class_name != sasl_provider) {
            out.warn(
                from.given.of(key),
                printable(key) + " is not supported by this release: its schemes are world, auth, "
                                 "digest, ip, sasl, x509 and super"
            );
        }
    }
}

bool has_sasl_provider(const sasl_options& options) {
    return std::ranges::any_of(options.providers, [](const auto& line) {
        return line.second == sasl_provider;
    });
}

namespace special {

result<void, std::string>
apply_provider(draft& into, std::string_view key, std::string_view value) {
    set_or_erase(into.values.sasl.providers, key, value);
    return {};
}

result<void, std::string>
apply_super_user(draft& into, std::string_view key, std::string_view value) {
    set_or_erase(into.values.sasl.super_users, key, value);
    return {};
}

result<void, std::string> apply_name_rules(draft& into, std::string_view, std::string_view value) {
    if (const auto read = name_rules::parse(value); !read) {
        return unexpected{read.error()};
    }
    into.values.sasl.name_rules = value;
    return {};
}

std::string show_super_users(const settings& values) {
    std::string names;
    for (const auto& [key, name] : values.sasl.super_users) {
        names += names.empty() ? name : ',' + name;
    }
    return names;
}

} // namespace special

} // namespace conclave::configuration
