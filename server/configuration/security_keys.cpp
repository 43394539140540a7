/// Declares the keys about logins and TLS.
#include "server/configuration/key_topics.hpp"
#include "server/configuration/name_rules.hpp"

namespace conclave::configuration {

using namespace rules;

namespace {

parsed<std::string> parse_digest_algorithm(std::string_view value) {
    // Java writes SHA-256, OpenSSL SHA256; SHA1 and SHA-1 are the same everywhere.
    const auto plain = [](std::string_view name) {
        std::string made = lower_case(name);
        std::erase(made, '-');
        return made;
    };
    for (const char* each :
         {"SHA1",
          "SHA224",
          "SHA256",
          "SHA384",
          "SHA512",
          "SHA3-224",
          "SHA3-256",
          "SHA3-384",
          "SHA3-512",
          "MD5"}) {
        if (plain(each) == plain(value)) {
            return std::string{each};
        }
    }
    return unexpected{fmt::format(
        "\"{}\" is not one of: SHA1, SHA-224, SHA-256, SHA-384, SHA-512, SHA3-224, SHA3-256, "
        "SHA3-384, SHA3-512, MD5",
        printable(value)
    )};
}

parsed<std::string> parse_name_rules(std::string_view value) {
    if (const auto read = name_rules::parse(value); !read) {
        return unexpected{read.error()};
    }
    return std::string{value};
}

/// Keeps the value under its key. An empty value removes that line.
key_rule lines(std::string name, std::map<std::string, std::string>& target) {
    return custom(std::move(name), [&target](std::string_view key, std::string_view value) {
        target.erase(std::string{key});
        if (!value.empty()) {
            target.emplace(key, value);
        }
        return key_rule::outcome{};
    });
}

/// Appends the keys that clients and servers have in common.
std::vector<key_row>
with_tls_keys(std::vector<key_row> keys, const std::string& prefix, tls_options& tls) {
    const std::vector<key_row> common{
        {path(prefix + "keyStore.location", tls.key_store.location),
         "File with the server's private key and certificate, in PEM, PKCS12 or JKS format. A PEM "
         "file contains the private key, then its certificate, then any intermediate certificates. "
         "A BCFKS store must be converted first, and the error message shows the command."},
        {path(prefix + "keyStore.keyLocation", tls.key_store.key_file),
         "PEM file with the private key, if the key store contains only certificates. During "
         "certificate rotation, the server keeps using the old pair until the two new files "
         "match."},
        {text(prefix + "keyStore.type", tls.key_store_type),
         "This setting has no effect, because the server detects the format from the file's "
         "content. ZooKeeper's values (PEM, PKCS12, JKS, BCFKS) are accepted in any letter case."},
        {secret_text(prefix + "keyStore.password", tls.key_store.password),
         "Password of the key store. If you set it, make the configuration file unreadable to "
         "other users. The log shows the value as ***."},
        {path(prefix + "keyStore.passwordPath", tls.key_store.password_file),
         "File whose first line is the password of the key store. Use it to keep the password out "
         "of the configuration file."},
        {path(prefix + "trustStore.location", tls.trust_store.location),
         "File with the CA certificates against which the server verifies the other side's "
         "certificate, in PEM, PKCS12 or JKS format."},
        {text(prefix + "trustStore.type", tls.trust_store_type),
         "This setting has no effect, because the server detects the format from the file's "
         "content."},
        {secret_text(prefix + "trustStore.password", tls.trust_store.password),
         "Password of the trust store. Without it, the checksum of a JKS store is not verified."},
        {path(prefix + "trustStore.passwordPath", tls.trust_store.password_file),
         "File whose first line is the password of the trust store."},
        {flag(prefix + "trustStore.allowExpired", tls.ignores_anchor_dates),
         "Trust the certificates in the trust store even after they have expired, as ZooKeeper "
         "does. The etcd client port never trusts expired certificates."},
        {text(prefix + "protocol", tls.protocol),
         "TLS version: TLSv1.2, TLSv1.3, or TLS for both. If unset, both versions are allowed. The "
         "enabledProtocols setting takes precedence."},
        {words(prefix + "enabledProtocols", tls.protocols),
         "Allowed TLS versions, separated by commas: TLSv1.2, TLSv1.3. If unset, both versions are "
         "allowed."},
        {words(prefix + "ciphersuites", tls.cipher_suites),
         "Cipher suites in order of preference, separated by commas. Both Java and OpenSSL names "
         "are accepted. If unset, OpenSSL's default applies."},
        {guard(prefix + "crl", tls.checks_revocation),
         "Refuse revoked certificates. The certificate revocation lists (CRLs) must be in the "
         "trust store, in PEM format. The server does not download CRLs."},
    };
    keys.insert(keys.end(), common.begin(), common.end());
    return keys;
}

} // namespace

key_topic authentication_keys(draft& into) {
    settings& values = into.values;
    auto& authentication = values.core.authentication;
    tree::access_settings& access = values.core.preparation.access;
    std::vector<key_row> keys{
        {flag("requireAuthorization", access.needs_grants),
         "Refuse everything that is not granted. A ZooKeeper client other than a super user "
         "reaches "
         "only the subtrees that conclave cert has granted to it. etcd authentication is enabled "
         "with the user root, and cannot be disabled. The admin endpoint serves only operators. "
         "Set it on all servers, with a super user and with certificate logins for etcd clients. "
         "Removing it leaves etcd authentication enabled."},
        {yes_or_no("skipACL", access.skip_acl),
         "Ignore all ACLs (yes or no). Use this only to repair ACLs whose passwords are lost."},
        {java_flag("DigestAuthenticationProvider.enabled", access.digest_enabled),
         "Let clients authenticate with name and password (scheme \"digest\")."},
        {checked_text(
             "DigestAuthenticationProvider.digestAlg",
             authentication.digest_algorithm,
             parse_digest_algorithm
         )
             .unless_empty(),
         "Hash algorithm of the digest scheme: SHA1, SHA-224, SHA-256, SHA-384, SHA-512, SHA3 in "
         "the same sizes (such as SHA3-256), or MD5. ACLs contain the hashes, so change the "
         "algorithm only while the tree is empty."},
        {secret_text("DigestAuthenticationProvider.superDigest", values.super_digest),
         "Credentials of the super user, who has all permissions. The value is `super:` followed "
         "by the hash of \"super:PASSWORD\", as in an ACL. If unset, there is no super user. If "
         "you set it, make the configuration file unreadable to other users. The log shows the "
         "value as ***. To compute the hash for SHA1:\nprintf %s super:PASSWORD | openssl dgst "
         "-sha1 -binary | openssl base64 -A"},
        {text("X509AuthenticationProvider.superUser", authentication.x509_super_user),
         "Subject of a client certificate that has all permissions. Write it as in an ACL of the "
         "scheme \"x509\", such as CN=admin,O=Example,C=DE. If unset, no certificate has all "
         "permissions."},
        {guard("enforce.auth.enabled", values.enforce_auth_enabled),
         "If unset, this is true whenever enforce.auth.schemes is set. An explicit false suspends "
         "that requirement."},
        {words("enforce.auth.schemes", values.enforce_auth_schemes),
         "Require clients to authenticate with one of these schemes before their first request. "
         "Separate them by commas: digest, ip, sasl and, with TLS for clients, x509."},
        {words("ensembleAuthName", authentication.ensemble_names),
         "Names of this ensemble, separated by commas. A client that names a different ensemble "
         "with the scheme \"ensemble\" is disconnected."},
        {lines("authProvider.*", values.sasl.providers)},
    };
    return {"Authentication", std::move(keys)};
}

key_topic sasl_keys(draft& into) {
    sasl_options& sasl = into.values.sasl;
    const auto show_super_users = [&sasl] {
        std::string names;
        for (const auto& [key, name] : sasl.super_users) {
            names += names.empty() ? name : ',' + name;
        }
        return names;
    };
    std::vector<key_row> keys{
        {path("java.security.auth.login.config", sasl.jaas_file),
         "JAAS file that names this server's keytab, or that lists users and passwords. If unset, "
         "clients cannot log in with SASL."},
        {text("sasl.serverconfig", sasl.jaas_section),
         "Section of the JAAS file that this server uses."},
        {path("java.security.krb5.conf", sasl.kerberos_file),
         "Kerberos configuration file. If unset, the server uses $KRB5_CONFIG, or else "
         "/etc/krb5.conf."},
        {checked_text("security.auth_to_local", sasl.name_rules, parse_name_rules),
         "Rules that map a principal to a short name, separated by spaces. DEFAULT takes the first "
         "part of principals in the default realm. This setting and the two kerberos.remove "
         "settings determine the ids in ACLs, so a change can lock clients out of their znodes."},
        {java_flag("kerberos.removeHostFromPrincipal", sasl.removes_host),
         "Remove the host or the realm, respectively, from a SASL id, so that all machines of a "
         "service can share one id."},
        {java_flag("kerberos.removeRealmFromPrincipal", sasl.removes_realm)},
        {lines("superUser", sasl.super_users).shown_by(show_super_users),
         "The id of a SASL user who has all permissions. Add more users with superUser.1, "
         "superUser.2 and so on. If unset, there is no SASL super user."},
        {lines("superUser.*", sasl.super_users)},
        {secret_text("SASLAuthenticationProvider.superPassword", sasl.super_password),
         "Replaces the password of the user \"super\" in the JAAS file. The log shows the value "
         "as ***."},
        {java_flag("sessionRequireClientSASLAuth", into.values.session_requires_sasl),
         "Refuse clients that have not logged in with SASL."},
        {java_flag("allowSaslFailedClients", into.values.core.authentication.allows_failed_logins),
         "Keep a connection open after a failed SASL login. The client then continues without a "
         "SASL identity. This setting has no effect if SASL is required."},
    };
    return {"SASL: Kerberos and passwords (docs/sasl.md)", std::move(keys)};
}

key_topic client_tls_keys(draft& into) {
    settings& values = into.values;
    tls_options& tls = values.client_tls;
    std::vector<key_row> keys{
        {port(
             "secureClientPort", into.secure_client_port, values.secure_listeners, port_rule::fixed
         ),
         "Port for ZooKeeper clients that use TLS, from 1 to 65535, in addition to clientPort or "
         "instead of it. If unset, the server does not open this port. Requires "
         "ssl.keyStore.location, and also ssl.trustStore.location unless ssl.clientAuth=none."},
        {address(
             "secureClientPortAddress", into.secure_client_port_address, values.secure_listeners
         ),
         "Address for clients with TLS. It takes the same values as clientPortAddress, but does "
         "not inherit that setting: the default is 127.0.0.1."},
        {java_flag("client.portUnification", values.secure_clients.unifies_ports),
         "Accept TLS on clientPort as well. Use it while you migrate clients to TLS."},
        {guard("client.certReload", values.secure_clients.reloads_files),
         "Reload private keys and certificates when their files change, which allows certificate "
         "rotation without a restart. New connections use the new certificates. If a file is "
         "unusable, the server logs an error and keeps the old certificates."},
        {choice("ssl.clientAuth", tls.authentication, client_auths).any_value(),
         "Whether clients must present a certificate. With need, a certificate is required. With "
         "want, it is optional. With none, the server does not ask for one. Any certificate that a "
         "client presents must be valid."},
        {guard("ssl.hostnameVerification", tls.verifies_host_name),
         "Verify the host names in certificates. ssl.clientHostnameVerification requires this."},
        {guard("ssl.clientHostnameVerification", tls.verifies_client_host_name),
         "Require that the certificate of a client names the address from which it connects."},
        {java_number(
             "ssl.handshakeDetectionTimeoutMillis", values.secure_clients.detection_timeout, 1
         ),
         "Time in milliseconds in which a new connection must begin its TLS handshake. The "
         "handshake itself may take nio.sessionlessCnxnTimeout."},
        {java_number("netty.server.outstandingHandshake.limit", values.handshake_count_max, -1),
         "Maximum number of concurrent TLS handshakes, which limits the load that unauthenticated "
         "clients can cause. At the limit, a new connection replaces a stalled handshake. If no "
         "handshake has stalled, the server closes the new connection. -1 means no limit."},
    };
    return {"TLS for clients", with_tls_keys(std::move(keys), "ssl.", tls)};
}

key_topic quorum_tls_keys(draft& into) {
    settings& values = into.values;
    tls_options& tls = values.quorum_tls;
    std::vector<key_row> keys{
        {flag("sslQuorum", values.quorum_uses_tls),
         "Use TLS between servers. Each server needs its own certificate, "
         "ssl.quorum.keyStore.location and ssl.quorum.trustStore.location. Use the same value on "
         "all servers, except while you migrate to or from TLS (see portUnification)."},
        {flag("portUnification", values.quorum_ports_are_unified),
         "Accept connections from other servers both with and without TLS. To migrate a running "
         "ensemble to TLS, do three rolling restarts: first set portUnification=true, then add "
         "sslQuorum=true, and finally remove portUnification."},
        {flag("sslQuorumReloadCertFiles", values.quorum_certificates_are_reloaded),
         "Reload the private keys and certificates for TLS between servers when their files "
         "change."},
        {guard("ssl.quorum.hostnameVerification", tls.verifies_host_name),
         "Require that a server's certificate names one of the addresses in that server's server "
         "line."},
        {guard("ssl.quorum.clientHostnameVerification", tls.verifies_client_host_name),
         "Also verify the host names in the certificates of servers that connect to this server."},
    };
    return {"TLS between servers", with_tls_keys(std::move(keys), "ssl.quorum.", tls)};
}

} // namespace conclave::configuration
