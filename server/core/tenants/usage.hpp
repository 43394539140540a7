/// The usage of one tenant, for operators.
#pragma once

#include "server/core/etcd/service/service.hpp"
#include "server/core/tenants/directory.hpp"
#include "server/core/zookeeper/service/service.hpp"

namespace conclave::tenants {

struct usage {
    record of; ///< `default` has the id 0, and no limits here

    // The same on all servers.
    std::int64_t node_size = 0;
    std::int64_t key_size = 0; ///< with the history and the leases
    std::int64_t node_count = 0;
    std::int64_t key_count = 0;
    std::int64_t session_count = 0;
    bool has_space_alarm = false;

    // At this server.
    std::int64_t connection_count = 0;
    std::int64_t watch_count = 0;
    std::int64_t request_count = 0;
    std::int64_t write_count = 0; ///< entries that it has applied; 0 for `default`
    std::int64_t delayed_count = 0;
    std::int64_t refused_connection_count = 0;
};

/// Fills in what the services know.
[[nodiscard]] usage
usage_of(record of, const zookeeper::service& znodes, const etcd::service& keys);

} // namespace conclave::tenants
