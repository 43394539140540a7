#include "server/daemon/etcd_settings.hpp"

#include "server/daemon/network_settings.hpp"
#include "server/daemon/tls_settings.hpp"
#include "server/disk/store/system/memory_limit.hpp"

#include <algorithm>

namespace conclave {

namespace {

/// As etcd: a message may be so much larger than a request that the log takes.
constexpr std::size_t message_overhead_max = std::size_t{512} << 10U;

net::network_settings
probe_settings(const configuration::etcd_options& options, net::network_settings of_clients) {
    net::network_settings made = std::move(of_clients);
    made.client_name = "probes and metrics";
    made.listeners.clear();
    made.secure_listeners.clear();
    made.tenant_listeners.clear();
    for (const configuration::endpoint& each : options.metrics_listeners) {
        made.listeners.push_back({each.host, each.port});
    }
    for (const configuration::endpoint& each : options.secure_metrics_listeners) {
        made.secure_listeners.push_back({each.host, each.port});
    }
    if (made.secure_listeners.empty()) {
        made.tls.reset();
    } else if (made.tls) {
        made.tls->keys.listener = "metrics";
        made.tls->unifies_ports = false;
        made.tls->keys.application_protocols = "\x08http/1.1";
    }
    return made;
}

} // namespace

etcd::endpoint_settings make_etcd_settings(const configuration::settings& configured) {
    const configuration::etcd_options& options = configured.etcd;
    etcd::endpoint_settings made;
    net::network_settings& network = made.network;
    network = options.network;
    network.client_name = "etcd clients";
    network.count_max_key = "etcd.maxConnections";
    for (const configuration::endpoint& each : options.listeners) {
        network.listeners.push_back({each.host, each.port});
    }
    for (const configuration::endpoint& each : options.secure_listeners) {
        network.secure_listeners.push_back({each.host, each.port});
    }
    network.tenant_listeners = tenant_listeners(configured, true);
    network.tls = etcd_tls_settings(configured);
    network.listen_backlog = configured.network.listen_backlog;
    // Clients may be silent for hours, and a lost one would keep its watches.
    network.tcp_keep_alive = true;
    // As etcd: firewalls and load balancers forget a connection that is silent for longer.
    network.keep_alive_interval = std::chrono::seconds{30};
    network.replaces_silent_connections = true;
    network.connection_count_max_per_address = 0;
    made.probes = probe_settings(options, network);
    made.sessions.limits = options.http2;
    made.sessions.web.has_gateway = options.has_gateway;
    made.sessions.web.cors_origins = options.cors_origins;
    made.sessions.web.allows_local_pages = options.allows_local_pages;
    made.sessions.web.certificate_is_login = options.certificate_is_login;
    made.sessions.web.version = configured.core.keys.announced_version;
    made.sessions.web.message_size_max =
        configured.core.keys.request_size_max + message_overhead_max;
    // A client may send as many of the largest requests at once as with the default limit.
    constexpr std::size_t large_request_count = 32;
    std::size_t& input_size_max = made.sessions.input_size_max;
    input_size_max =
        std::max(input_size_max, large_request_count * made.sessions.web.message_size_max);
    made.sessions.gate_growth =
        etcd::call_gate::growth_for(store::memory_limit(), made.sessions.web.message_size_max);
    return made;
}

} // namespace conclave
