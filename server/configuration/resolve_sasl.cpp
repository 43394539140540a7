#include "server/configuration/resolve_sasl.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::configuration {

namespace {

constexpr std::string_view sasl_provider =
    "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

constexpr std::string_view ensemble_provider =
    "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider";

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
        {"allowSaslFailedClients", values.core.authentication.allows_failed_logins},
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
    // For a super user, `check_protections` reports an error instead.
    if (!options.expected_by.empty() && options.jaas_file.empty() && options.super_users.empty()) {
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
    auto& authentication = from.values.core.authentication;
    authentication.has_ensemble_scheme = !authentication.ensemble_names.empty();
    for (const auto& [key, class_name] : options.providers) {
        authentication.has_ensemble_scheme |= class_name == ensemble_provider;
        if (!is_built_in_provider(class_name)) {
            out.warn(
                from.given.of(key),
                printable(key) + " is not supported by this release: its schemes are world, auth, "
                                 "digest, ensemble, ip, sasl, x509 and super"
            );
        }
    }
}

bool is_built_in_provider(std::string_view class_name) {
    constexpr std::string_view schemes[] = {"Digest", "Ensemble", "IP", "SASL", "X509"};
    return std::ranges::any_of(schemes, [&](std::string_view each) {
        return class_name ==
               fmt::format("org.apache.zookeeper.server.auth.{}AuthenticationProvider", each);
    });
}

bool has_sasl_provider(const sasl_options& options) {
    return std::ranges::any_of(options.providers, [](const auto& line) {
        return line.second == sasl_provider;
    });
}

} // namespace conclave::configuration
