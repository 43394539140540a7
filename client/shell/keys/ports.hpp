/// Finds the ports on which the servers answer etcd clients.
#pragma once

#include "client/shell/http_client.hpp"
#include "client/shell/shell.hpp"

#include <string>
#include <vector>

namespace conclave::shell::keys {

/// The ports of --etcd, or else those that the servers name; at least one. With an option for TLS,
/// a port is unencrypted only if the user has written "http://".
[[nodiscard]] outcome<std::vector<http_address>> find_ports(shell& in);

} // namespace conclave::shell::keys
