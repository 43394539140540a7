/// The ports that a configuration opens, for `conclaved --check` and for the log of a start.
#pragma once

#include "server/configuration/configuration.hpp"

#include <string>
#include <vector>

namespace conclave {

/// Returns a sentence for each two keys that name the same port on the same address.
[[nodiscard]] std::vector<std::string> port_conflicts(const configuration::settings& configured);

/// Why a server runs without a port that it can do without; empty if it has the port.
struct missing_ports {
    std::string admin;
    std::string etcd;
};

/// Logs the ports that are served, then a warning for each missing one: the clients of that port
/// reach another program. A server with a configuration file and all its ports logs nothing.
void log_ports(const configuration::settings& configured, const missing_ports& missing);

/// The keys or flags that name the addresses for etcd clients, for a message.
[[nodiscard]] std::string etcd_port_keys(const configuration::settings& configured);

} // namespace conclave
