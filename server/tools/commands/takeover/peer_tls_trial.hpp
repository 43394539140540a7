/// Tries the keys for TLS between the new servers, which are first used when ZooKeeper has stopped.
#pragma once

#include "server/configuration/configuration.hpp"

#include <string>

namespace conclave {

/// Lets the server make a handshake with itself, as another server with its trust store would.
/// @return why that fails, as a sentence; empty if it works, if the servers do not use TLS, or if
///   the files cannot be read, which `problems_in_files` reports
[[nodiscard]] std::string objection_to_peer_keys(const configuration::settings& configured);

} // namespace conclave
