/// Opens the console for --listen-console-url.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"

namespace conclave::as_etcd {

/// `resolved` has the listeners for clients.
/// @throws start_failure if clients use TLS, and the console would use the network without it
void set_console(const given_flags& flags, configuration::settings& resolved);

} // namespace conclave::as_etcd
