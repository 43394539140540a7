#include "server/daemon/port_list.hpp"

#include "server/configuration/tenant_ports.hpp"

#include <conclave/log_line.hpp>
#include <conclave/server_list.hpp>

#include <fmt/format.h>

namespace conclave {

namespace {

struct listed_port {
    std::string key;
    std::string_view purpose;
    endpoint at;
};

std::vector<listed_port>
list_ports(const configuration::settings& configured, const missing_ports& missing) {
    std::vector<listed_port> ports;
    const auto add =
        [&ports](std::string_view key, std::string_view purpose, const std::vector<endpoint>& all) {
            for (const endpoint& each : all) {
                ports.push_back({std::string{key}, purpose, each});
            }
        };
    add("clientPort", "ZooKeeper clients", configured.listeners);
    add("secureClientPort", "ZooKeeper clients with TLS", configured.secure_listeners);
    for (const configuration::tenant_port& each : configured.tenant_ports) {
        add(key_of(each),
            each.is_for_etcd ? "etcd clients of a tenant" : "ZooKeeper clients of a tenant",
            {each.at});
    }
    if (missing.etcd.empty()) {
        add("etcd.clientPort", "etcd clients", configured.etcd.listeners);
        add("etcd.secureClientPort", "etcd clients with TLS", configured.etcd.secure_listeners);
        add("etcd.listenMetricsUrls", "probes", configured.etcd.metrics_listeners);
        add("etcd.listenMetricsUrls", "probes with TLS", configured.etcd.secure_metrics_listeners);
    }
    if (missing.admin.empty() && configured.admin_enabled) {
        add("admin.serverPort",
            "admin endpoint",
            {endpoint{configured.admin_host, configured.admin_port}});
    }
    if (missing.admin.empty() && configuration::has_metrics_port(configured)) {
        add("metricsProvider.httpPort",
            "metrics",
            {endpoint{configured.metrics_host, configured.metrics_port}});
    }
    if (configuration::is_ensemble(configured) &&
        configured.members.servers.contains(configured.server)) {
        for (const peer_address& each :
             configured.members.servers.at(configured.server).addresses) {
            const std::string host =
                configured.quorum_listens_on_all_addresses ? "0.0.0.0" : each.host;
            add("the server line", "other servers", {endpoint{host, each.quorum_port}});
        }
    }
    return ports;
}

/// Whether a listener on `one` takes the port on `other` too. Names are not resolved.
bool covers_host(const std::string& one, const std::string& other) {
    const bool is_v6 = other.find(':') != std::string::npos;
    return one == other || one == "*" || one == "::" || (one == "0.0.0.0" && !is_v6) ||
           (one == "localhost" && other == "127.0.0.1");
}

} // namespace

std::vector<std::string> port_conflicts(const configuration::settings& configured) {
    const std::vector<listed_port> ports = list_ports(configured, {});
    std::vector<std::string> conflicts;
    for (auto one = ports.begin(); one != ports.end(); ++one) {
        for (auto other = one + 1; other != ports.end(); ++other) {
            const bool is_same_address = covers_host(one->at.host, other->at.host) ||
                                         covers_host(other->at.host, one->at.host);
            if (one->key != other->key && one->at.port != 0 && one->at.port == other->at.port &&
                is_same_address) {
                conflicts.push_back(fmt::format(
                    "{} and {} both use port {}; choose another port for one of them",
                    one->key,
                    other->key,
                    one->at.port
                ));
            }
        }
    }
    return conflicts;
}

std::string etcd_port_keys(const configuration::settings& configured) {
    const configuration::etcd_options& options = configured.etcd;
    if (configured.named.is_set()) {
        return "--listen-client-urls, --listen-metrics-urls";
    }
    if (!options.listen_urls.empty() || !options.metrics_urls.empty()) {
        return "etcd.clientPort, etcd.listenClientUrls, etcd.listenMetricsUrls";
    }
    if (options.secure_listeners.empty()) {
        return "etcd.clientPort";
    }
    return options.listeners.empty() ? "etcd.secureClientPort"
                                     : "etcd.clientPort, etcd.secureClientPort";
}

void log_ports(const configuration::settings& configured, const missing_ports& missing) {
    const bool are_named = !configured.configuration_file.empty() || configured.named.is_set();
    if (are_named && missing.admin.empty() && missing.etcd.empty()) {
        return;
    }
    std::vector<std::string> served;
    for (const listed_port& each : list_ports(configured, missing)) {
        served.push_back(fmt::format("{} {}", each.purpose, to_string(each.at)));
    }
    log(log_level::info, "ports served: {}", fmt::join(served, ", "));
    for (const auto& [purpose, why] :
         {std::pair{"admin endpoint", missing.admin}, std::pair{"etcd clients", missing.etcd}}) {
        if (!why.empty()) {
            log(log_level::warning,
                "port NOT served: {}: {}. Requests to that port do not reach this server; stop the "
                "program that has it and restart this server, or configure another port",
                purpose,
                why);
        }
    }
}

} // namespace conclave
