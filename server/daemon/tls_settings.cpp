#include "server/daemon/tls_settings.hpp"

#include <limits>
#include <string>

namespace conclave {

namespace {

/// `prefix` begins the configuration keys of these options.
tls::settings stores_of(const configuration::tls_options& configured, const std::string& prefix) {
    tls::settings made = static_cast<const tls::settings&>(configured);
    if (!configured.is_from_flags) {
        made.key_store.key_prefix = prefix + "keyStore";
        made.trust_store.key_prefix = prefix + "trustStore";
    }
    return made;
}

/// In ZooKeeper, `ssl.crl` or `ssl.quorum.crl` turns revocation on for the whole JVM. So what
/// one side revokes is revoked on the other too, but only a side with its own setting needs lists.
tls::settings with_lists_of(tls::settings own, const tls::settings& other) {
    if (own.checks_revocation || other.checks_revocation) {
        own.revocation_stores.push_back(own.trust_store);
    }
    const std::string& file = other.trust_store.location;
    if (other.checks_revocation && !file.empty() && file != own.trust_store.location) {
        own.revocation_stores.push_back(other.trust_store);
    }
    return own;
}

tls::settings keys_for_clients(const configuration::settings& configured) {
    return with_lists_of(
        stores_of(configured.client_tls, "ssl."), stores_of(configured.quorum_tls, "ssl.quorum.")
    );
}

tls::settings keys_for_servers(const configuration::settings& configured) {
    return with_lists_of(
        stores_of(configured.quorum_tls, "ssl.quorum."), stores_of(configured.client_tls, "ssl.")
    );
}

net::client_tls_settings settings_for_clients(const configuration::settings& configured) {
    net::client_tls_settings made = configured.secure_clients;
    made.keys = keys_for_clients(configured);
    made.keys.listener = "zookeeper";
    made.verifies_host_name =
        configured.client_tls.verifies_host_name && configured.client_tls.verifies_client_host_name;
    made.handshake_count_max = configured.handshake_count_max < 0
                                   ? std::numeric_limits<std::size_t>::max()
                                   : static_cast<std::size_t>(configured.handshake_count_max);
    made.handshake_timeout = configured.core.limits.handshake_timeout;
    return made;
}

} // namespace

std::optional<net::client_tls_settings>
client_tls_settings(const configuration::settings& configured) {
    if (configured.secure_listeners.empty() && !configured.secure_clients.unifies_ports) {
        return std::nullopt;
    }
    return settings_for_clients(configured);
}

std::optional<net::client_tls_settings> etcd_tls_settings(const configuration::settings& configured
) {
    const configuration::etcd_options& options = configured.etcd;
    if (options.secure_listeners.empty() && options.secure_metrics_listeners.empty() &&
        !options.ports_are_unified) {
        return std::nullopt;
    }
    net::client_tls_settings made = settings_for_clients(configured);
    made.keys.listener = "etcd";
    made.keys.authentication = options.authentication;
    made.keys.ignores_anchor_dates = false; // as in Go
    made.keys.application_protocols = "\x02h2\x08http/1.1";
    made.unifies_ports = options.ports_are_unified;
    return made;
}

std::optional<tls::settings> peer_tls_settings(const configuration::settings& configured) {
    if (!configured.quorum_uses_tls && !configured.quorum_ports_are_unified) {
        return std::nullopt;
    }
    tls::settings made = keys_for_servers(configured);
    made.listener = "peer";
    made.demands = {true, configured.named.dialing_keys.location.empty()};
    const auto own = configured.members.servers.find(configured.server);
    if (own != configured.members.servers.end() && configured.quorum_tls.verifies_host_name) {
        for (const peer_address& each : own->second.addresses) {
            made.demands.hosts.push_back(each.host);
        }
    }
    return made;
}

std::optional<tls::settings> endpoint_tls_settings(const configuration::settings& configured) {
    if (!configured.admin_port_is_unified && !configured.admin_forces_https) {
        return std::nullopt;
    }
    if (configured.admin_access.serves_only_etcd) {
        tls::settings of_clients = etcd_tls_settings(configured).value().keys;
        of_clients.application_protocols = "\x08http/1.1";
        of_clients.listener = "console";
        return of_clients;
    }
    tls::settings made = keys_for_servers(configured);
    made.listener = "admin";
    made.authentication =
        configured.admin_needs_client_auth ? tls::client_auth::need : tls::client_auth::none;
    const bool has_client_certificates =
        configuration::shows_certificates(configured) ||
        (etcd_tls_settings(configured) && configured.etcd.authentication != tls::client_auth::none);
    if (!configured.admin_needs_client_auth && has_client_certificates) {
        // The certificate of a tenant opens its diagnostics. No other client has to show one.
        const tls::settings of_clients = keys_for_clients(configured);
        made.authentication = tls::client_auth::offer;
        made.trust_store = of_clients.trust_store;
        made.checks_revocation = of_clients.checks_revocation;
        made.revocation_stores = of_clients.revocation_stores;
        made.revoked = of_clients.revoked;
    }
    return made;
}

net::peer_tls_policy peer_tls_policy(const configuration::settings& configured) {
    return {
        configured.quorum_uses_tls,
        configured.quorum_ports_are_unified,
        configured.quorum_tls.verifies_host_name,
        configured.quorum_tls.verifies_client_host_name,
        configured.named.plain_peer_listeners};
}

net::peer_stream_factory make_peer_streams(
    const configuration::settings& configured,
    const std::function<net::asio::io_context&()>& loader,
    net::asio::io_context& user
) {
    std::optional<tls::settings> files = peer_tls_settings(configured);
    if (!files) {
        return net::make_plain_stream;
    }
    const auto read = [&] {
        auto keys =
            std::make_shared<net::tls_keys>(loader ? loader() : user, user, *files, "servers");
        if (loader && configured.quorum_certificates_are_reloaded) {
            keys->follow_files();
        }
        return keys;
    };
    net::peer_tls_keys keys{read()};
    if (!configured.named.dialing_keys.location.empty()) {
        files->key_store = configured.named.dialing_keys;
        files->listener = "peer-client";
        files->demands = {false, true};
        keys.for_dialing = read();
    }
    return net::make_tls_streams(user, std::move(keys), peer_tls_policy(configured));
}

} // namespace conclave
