/// The settings of a whole server.
#pragma once

#include "server/core/access/decision.hpp"
#include "server/core/etcd/service/settings.hpp"
#include "server/core/replica/settings.hpp"
#include "server/core/zookeeper/service/settings.hpp"

namespace conclave::core {

struct settings : replica::settings, zookeeper::settings {
    etcd::key_settings keys;
    access::policy protections{}; ///< those of the configuration
    bool has_etcd_port = true;
};

} // namespace conclave::core
