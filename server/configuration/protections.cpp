#include "server/configuration/protections.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::configuration {

namespace {

struct dependent_setting {
    std::string_view key;
    bool is_idle;           ///< it asks for something that the other settings do not deliver
    std::string_view cause; ///< why that is so, and what to set

    [[nodiscard]] std::string text() const {
        return fmt::format("{0} has no effect, because {1}, or remove {0}", printable(key), cause);
    }
};

constexpr std::string_view no_client_certificates =
    "no client port asks for a certificate; set secureClientPort with ssl.clientAuth=need, or "
    "etcd.secureClientPort with etcd.clientAuth=need";

/// A plaintext port beside a TLS port makes no setting idle: the operator has opened it explicitly,
/// and needs it to move clients or servers to TLS.
std::vector<dependent_setting> dependent_settings(const settings& values, const origins& given) {
    const tls_options& clients = values.client_tls;
    const etcd_options& etcd = values.etcd;
    const bool etcd_has_tls = !etcd.secure_listeners.empty() || etcd.ports_are_unified;
    const bool etcd_asks = etcd.authentication != client_auth::none;
    const bool any_port_asks = shows_certificates(values) || (etcd_has_tls && etcd_asks);
    const bool has_idle_trust = !clients.trust_store.location.empty() && !any_port_asks &&
                                clients.authentication != client_auth::none;
    const bool peers_are_plain =
        is_ensemble(values) && !values.quorum_uses_tls && !values.quorum_ports_are_unified;
    const bool has_other_schemes =
        values.enforce_auth_enabled && std::ranges::count(values.enforce_auth_schemes, "sasl") == 0;
    return {
        {"enforce.auth.schemes",
         has_other_schemes && values.session_requires_sasl,
         "sessionRequireClientSASLAuth=true replaces the list by sasl; turn that setting off"},
        {"ssl.clientAuth", has_idle_trust, no_client_certificates},
        {"ssl.trustStore.location",
         has_idle_trust && etcd_has_tls && !given.has("etcd.clientAuth"),
         "etcd clients are not asked for a certificate; set etcd.clientAuth=need"},
        {"ssl.crl",
         clients.checks_revocation && !any_port_asks && !values.quorum_uses_tls,
         no_client_certificates},
        {"ssl.clientHostnameVerification",
         clients.verifies_client_host_name && !any_port_asks,
         no_client_certificates},
        {"ssl.clientHostnameVerification",
         clients.verifies_client_host_name && !clients.verifies_host_name,
         "ssl.hostnameVerification=false turns it off; set that to true"},
        {"etcd.clientAuth",
         etcd_asks && !etcd_has_tls && !etcd.listeners.empty(),
         "etcd clients connect without TLS; use etcd.secureClientPort instead of etcd.clientPort"},
        {"ssl.quorum.crl",
         values.quorum_tls.checks_revocation && peers_are_plain && !values.admin_needs_client_auth,
         "the servers connect to each other without TLS; set sslQuorum=true"},
        {"ssl.quorum.clientHostnameVerification",
         values.quorum_tls.verifies_client_host_name && !values.quorum_tls.verifies_host_name,
         "ssl.quorum.hostnameVerification=false turns it off; set that to true"},
        {"admin.needClientAuth",
         values.admin_enabled && values.admin_needs_client_auth && !values.admin_forces_https,
         "clients without TLS present no certificate; set admin.forceHttps=true"},
    };
}

/// A super user who cannot log in leaves nothing open, and ZooKeeper starts with one.
std::vector<dependent_setting> super_users(const settings& values) {
    std::vector<dependent_setting> all;
    if (!values.super_digest.empty()) {
        all.push_back(
            {"DigestAuthenticationProvider.superDigest",
             !values.core.preparation.access.digest_enabled,
             "no client can log in with a password; set DigestAuthenticationProvider.enabled=true"}
        );
    }
    if (!values.core.authentication.x509_super_user.empty()) {
        all.push_back(
            {"X509AuthenticationProvider.superUser",
             !shows_certificates(values),
             "ZooKeeper clients present no certificates; set secureClientPort with "
             "ssl.clientAuth=need"}
        );
    }
    constexpr std::string_view no_sasl =
        "no client can log in with SASL; set java.security.auth.login.config to the JAAS file";
    for (const auto& [key, name] : values.sasl.super_users) {
        all.push_back({key, values.sasl.jaas_file.empty(), no_sasl});
    }
    return all;
}

/// Returns why requireAuthorization would not hold, or would lock the operator out; else nothing.
std::string_view objection_to_authorization(const settings& values) {
    const etcd_options& etcd = values.etcd;
    const bool has_super_user =
        !values.sasl.super_password.empty() ||
        std::ranges::count(super_users(values), false, &dependent_setting::is_idle) != 0;
    if (values.core.preparation.access.skip_acl) {
        return "skipACL=yes opens all znodes; remove it";
    }
    if (!has_super_user && (!values.listeners.empty() || !values.secure_listeners.empty())) {
        return "only a super user can grant znodes; set X509AuthenticationProvider.superUser";
    }
    const bool has_etcd_port = !etcd.listeners.empty() || !etcd.secure_listeners.empty();
    if (has_etcd_port && (etcd.authentication == client_auth::none || !etcd.certificate_is_login)) {
        return "etcd's user root would have no way to log in; set etcd.secureClientPort with "
               "etcd.clientAuth=need";
    }
    return {};
}

} // namespace

void check_protections(const settings& values, const origins& given, report& out) {
    if (const std::string_view why = objection_to_authorization(values);
        values.core.preparation.access.needs_grants && !why.empty()) {
        out.error(
            given.of("requireAuthorization"),
            fmt::format("requireAuthorization cannot be used, because {}", why)
        );
    }
    for (const dependent_setting& each : dependent_settings(values, given)) {
        if (each.is_idle && given.has(each.key)) {
            out.error(given.of(each.key), each.text());
        }
    }
    for (const dependent_setting& each : super_users(values)) {
        if (each.is_idle) {
            out.warn(given.of(each.key), each.text());
        }
    }
}

} // namespace conclave::configuration
