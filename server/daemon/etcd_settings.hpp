/// From the configuration to the port for etcd clients.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/ports/etcd/endpoint.hpp"

namespace conclave {

[[nodiscard]] etcd::endpoint_settings make_etcd_settings(const configuration::settings& configured);

} // namespace conclave
