/// Finds the ports on which the servers answer etcd clients.
#pragma once

#include "client/shell/shell.hpp"

#include <string>
#include <vector>

namespace conclave::shell::keys {

struct port {
    client::server_address at;
    bool is_encrypted = false;
};

/// "host:port"
[[nodiscard]] std::string address_of(const port& which);

/// The ports of --etcd, or else those that the servers name; at least one. With an option for TLS,
/// a port is unencrypted only if the user has written "http://".
[[nodiscard]] outcome<std::vector<port>> find_ports(shell& in);

} // namespace conclave::shell::keys
