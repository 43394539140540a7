/// Compares the client ports of the new server with those that ZooKeeper has open.
#pragma once

#include "server/tools/from_zookeeper/takeover/settings.hpp"
#include "server/tools/preflight/process_sockets.hpp"

#include <span>

namespace conclave::takeover {

/// Needs no privileges, so it also works in the sandbox of the systemd service.
[[nodiscard]] std::vector<tcp_socket> sockets_of_this_machine();

/// Checks each port by itself. If nothing in `sockets` listens on it, as on a new host, only the
/// addresses of the old members show whether clients come from other machines.
[[nodiscard]] findings review_listeners(
    const server_list& old, const new_server& own, std::span<const tcp_socket> sockets
);

} // namespace conclave::takeover
