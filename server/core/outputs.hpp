/// Work for the owner of a server: that of the replica, and the answers of its services.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/replica/outputs.hpp"
#include "server/core/zookeeper/service/login_port.hpp"
#include "server/core/zookeeper/sessions/client_table.hpp"

#include <optional>
#include <vector>

namespace conclave::core {

struct outputs : replica::outputs {
    std::vector<zookeeper::client_output> clients;
    std::vector<zookeeper::login_token> logins; ///< check each, then report `on_login`
    std::vector<kv::call_output> calls;         ///< messages to etcd clients
    /// If set, the ports refuse the certificates with these fingerprints from now on.
    std::optional<std::vector<bytes>> revocations;
};

} // namespace conclave::core
