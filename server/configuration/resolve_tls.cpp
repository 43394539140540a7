/// What the keys of TLS say together.
#include "server/configuration/resolve_tls.hpp"

#include "server/configuration/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace conclave::configuration {

namespace {

/// One family of keys: those of clients or those between servers.
struct family {
    std::string_view prefix; ///< of its keys
    tls_options& options;
    bool needs_trust;          ///< certificates are requested, so a trust store is required
    std::string_view auth_key; ///< that decides whether clients show certificates; empty: none
    bool is_used;              ///< false: mistakes in the keys have no effect
};

class tls_resolution {
public:
    tls_resolution(draft& from, report& out) : from_(from), values_(from.values), out_(out) {}

    void run() {
        settle_clients();
        settle_etcd_clients();
        settle_servers();
        settle_endpoint();
    }

private:
    [[nodiscard]] const place& at(std::string_view key) const { return from_.given.of(key); }

    /// Empty if there is none.
    [[nodiscard]] std::string_view etcd_key_that_needs_tls() const {
        if (!values_.etcd.secure_listeners.empty()) {
            return from_.etcd_secure_client_port ? "etcd.secureClientPort"
                                                 : "etcd.listenClientUrls";
        }
        return values_.etcd.secure_metrics_listeners.empty() ? "" : "etcd.listenMetricsUrls";
    }

    void settle_clients() {
        const bool is_wanted = from_.secure_client_port || values_.secure_clients.unifies_ports;
        const bool is_used =
            is_wanted || !etcd_key_that_needs_tls().empty() || values_.etcd.ports_are_unified;
        const bool needs_trust = values_.client_tls.authentication != client_auth::none;
        family clients{"ssl.", values_.client_tls, needs_trust, "ssl.clientAuth", is_used};
        settle(clients);
        if (from_.secure_client_port) {
            check_stores(clients, "secureClientPort");
        } else if (is_wanted && !has_stores(clients)) {
            warn_of_missing_stores(
                clients, "client.portUnification", "clients can connect only without TLS"
            );
            values_.secure_clients.unifies_ports = false;
        }
        if (values_.secure_clients.unifies_ports && values_.listeners.empty()) {
            out_.warn(
                at("client.portUnification"),
                "client.portUnification has no effect without clientPort"
            );
        }
    }

    /// They have the keys of ZooKeeper clients, but may show certificates or not by themselves.
    void settle_etcd_clients() {
        etcd_options& etcd = values_.etcd;
        const bool needs_trust = etcd.authentication != client_auth::none;
        const family clients{"ssl.", values_.client_tls, needs_trust, "etcd.clientAuth", true};
        if (const std::string_view key = etcd_key_that_needs_tls(); !key.empty()) {
            check_stores(clients, key);
        } else if (etcd.ports_are_unified && !has_stores(clients)) {
            warn_of_missing_stores(
                clients, "etcd.portUnification", "etcd clients can connect only without TLS"
            );
            etcd.ports_are_unified = false;
        }
        if (etcd.ports_are_unified && etcd.listeners.empty()) {
            out_.warn(
                at("etcd.portUnification"),
                "etcd.portUnification has no effect without etcd.clientPort"
            );
        }
    }

    void settle_servers() {
        const bool is_wanted = values_.quorum_uses_tls || values_.quorum_ports_are_unified;
        const bool is_used = is_wanted && is_ensemble(values_);
        const bool endpoint_uses_it = values_.admin_forces_https || values_.admin_port_is_unified;
        family servers{"ssl.quorum.", values_.quorum_tls, true, {}, is_used || endpoint_uses_it};
        settle(servers);
        if (!from_.given.has("ssl.quorum.clientHostnameVerification")) {
            values_.quorum_tls.verifies_client_host_name &= values_.quorum_tls.verifies_host_name;
        }
        if (!is_wanted || has_stores(servers)) {
            return;
        }
        if (!values_.quorum_uses_tls) {
            warn_of_missing_stores(
                servers, "portUnification", "servers connect to each other only without TLS"
            );
            values_.quorum_ports_are_unified = false;
        } else if (is_used) {
            check_stores(servers, "sslQuorum");
        } else {
            warn_of_missing_stores(
                servers, "sslQuorum", "no other server will be able to join this one"
            );
        }
    }

    /// As in the original, the admin endpoint has the keys of the connections between servers.
    void settle_endpoint() {
        const family keys{
            "ssl.quorum.", values_.quorum_tls, values_.admin_needs_client_auth, {}, true};
        if (!values_.admin_enabled) {
            return;
        }
        if (values_.admin_forces_https) {
            check_stores(keys, "admin.forceHttps");
        } else if (values_.admin_port_is_unified && !has_stores(keys)) {
            warn_of_missing_stores(
                keys, "admin.portUnification", "the admin endpoint accepts only HTTP"
            );
            values_.admin_port_is_unified = false;
        }
    }

    /// What would be an error if TLS were used.
    void complain(const family& of, std::string_view key, std::string text) {
        out_.add(of.is_used ? severity::error : severity::warning, at(key), std::move(text));
    }

    void settle(family& of) {
        settle_protocols(of);
        check_type(of, "keyStore", of.options.key_store_type);
        check_type(of, "trustStore", of.options.trust_store_type);
    }

    /// `protocol` counts where `enabledProtocols` says nothing, as in the original.
    void settle_protocols(family& of) {
        tls_options& options = of.options;
        const bool is_list = !options.protocols.empty();
        // Java looks this name up in any letter case, but not those of the list.
        const std::string single = lower_case(options.protocol);
        if (!is_list && !single.empty() && single != "tls") {
            options.protocols = {
                single.starts_with("tlsv") ? "TLSv" + single.substr(4) : options.protocol};
        }
        const std::string key =
            fmt::format("{}{}", of.prefix, is_list ? "enabledProtocols" : "protocol");
        if (!is_list && single == "tlsv1.3" && of.is_used) {
            out_.note(
                at(key),
                fmt::format(
                    "{0}protocol=TLSv1.3 refuses TLS 1.2, although ZooKeeper 3.9 accepts it; to "
                    "accept both versions, set {0}enabledProtocols=TLSv1.2,TLSv1.3",
                    of.prefix
                )
            );
        }
        const bool were_given = !options.protocols.empty();
        std::erase_if(options.protocols, [&](const std::string& each) {
            const bool is_supported = each == "TLSv1.2" || each == "TLSv1.3";
            if (!is_supported) {
                out_.warn(
                    at(key),
                    fmt::format(
                        "{}: {} is not supported; use TLSv1.2 or TLSv1.3", key, printable(each)
                    )
                );
            }
            return !is_supported;
        });
        if (were_given && options.protocols.empty()) {
            complain(
                of, key, fmt::format("{} names no supported protocol; use TLSv1.2 or TLSv1.3", key)
            );
        }
    }

    void check_type(const family& of, std::string_view name, const std::string& type) {
        constexpr std::array<std::string_view, 4> types{"pem", "pkcs12", "jks", "bcfks"};
        const auto found = std::find(types.begin(), types.end(), lower_case(type));
        if (!type.empty() && found == types.end()) {
            const std::string key = fmt::format("{}{}.type", of.prefix, name);
            complain(
                of,
                key,
                fmt::format(
                    "{}: \"{}\" is not a supported type; use PEM, PKCS12 or JKS",
                    key,
                    printable(type)
                )
            );
        }
    }

    static bool has_stores(const family& of) {
        return !of.options.key_store.location.empty() &&
               (!of.needs_trust || !of.options.trust_store.location.empty());
    }

    /// As in the original, the server starts without the TLS that `cause` only permits.
    void
    warn_of_missing_stores(const family& of, std::string_view cause, std::string_view consequence) {
        out_.warn(
            at(cause),
            fmt::format(
                "{0} needs {1}keyStore.location{2}; {3}",
                cause,
                of.prefix,
                of.needs_trust ? fmt::format(" and {}trustStore.location", of.prefix) : "",
                consequence
            )
        );
    }

    /// `cause` is the key that asks for TLS.
    void check_stores(const family& of, std::string_view cause) {
        if (of.options.key_store.location.empty()) {
            out_.error(
                at(cause),
                fmt::format(
                    "{} needs {}keyStore.location, a file with the server's key and certificate",
                    cause,
                    of.prefix
                )
            );
        }
        if (of.needs_trust && of.options.trust_store.location.empty()) {
            out_.error(
                at(cause),
                fmt::format(
                    "{} needs {}trustStore.location, a file with the trusted certificates{}",
                    cause,
                    of.prefix,
                    of.auth_key.empty()
                        ? ""
                        : fmt::format(
                              "; or set {}=none to request no certificates from clients",
                              of.auth_key
                          )
                )
            );
        }
    }

    draft& from_;
    settings& values_;
    report& out_;
};

} // namespace

void settle_tls(draft& from, report& out) {
    tls_resolution{from, out}.run();
}

} // namespace conclave::configuration
