#include "server/core/tenants/usage.hpp"

#include <algorithm>

namespace conclave::tenants {

usage usage_of(record of, const zookeeper::service& znodes, const etcd::service& keys) {
    const bool is_default = of.id == tenant_id{};
    const zookeeper::status current = znodes.current_status();
    usage made{std::move(of)};
    made.node_size = is_default ? current.data_size : znodes.nodes().stored_size();
    made.key_size = keys.quota().used_size() - (is_default ? 0 : made.node_size);
    made.node_count = current.node_count;
    made.key_count = keys.keys().key_count();
    made.session_count = current.session_count;
    made.has_space_alarm = keys.quota().has_alarm();
    made.connection_count =
        current.connection_count + static_cast<std::int64_t>(keys.connection_count());
    made.watch_count =
        current.watch_count + static_cast<std::int64_t>(keys.key_watches().watch_count());
    made.request_count = std::ranges::fold_left(
        keys.call_counts(), znodes.statistics().packets_received, std::plus{}
    );
    return made;
}

} // namespace conclave::tenants
