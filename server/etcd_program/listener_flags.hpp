/// Turns etcd's flags for listeners and their connections into settings.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"

namespace conclave::as_etcd {

/// Returns the URLs of a flag, with the address or the path to listen on as their host.
/// @throws start_failure for a host name, as etcd does
[[nodiscard]] std::vector<url>
listeners_of(const given_flags& flags, std::string_view flag, std::string_view otherwise = {});

/// @throws start_failure
void set_listeners(const given_flags& flags, configuration::settings& into);

} // namespace conclave::as_etcd
