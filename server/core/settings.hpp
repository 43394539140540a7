/// The settings of a whole server.
#pragma once

#include "server/core/access/decision.hpp"
#include "server/core/etcd/service/settings.hpp"
#include "server/core/replica/settings.hpp"
#include "server/core/zookeeper/service/settings.hpp"

#include <map>

namespace conclave::core {

struct settings : replica::settings, zookeeper::settings {
    etcd::key_settings keys;
    access::policy protections{}; ///< those of the configuration
    bool has_etcd_port = true;
    /// See `tenants::settings::client_urls`.
    std::map<bytes, std::vector<bytes>, std::less<>> tenant_client_urls{};
};

} // namespace conclave::core
