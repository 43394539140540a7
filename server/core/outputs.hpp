/// Work for the owner of a server: that of the replica, and the answers of its services.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/replica/outputs.hpp"
#include "server/core/zookeeper/service/login_port.hpp"
#include "server/core/zookeeper/sessions/client_table.hpp"

#include <vector>

namespace conclave::core {

struct outputs : replica::outputs {
    std::vector<zookeeper::client_output> clients;
    std::vector<zookeeper::login_token> logins; ///< check each, then report `on_login`
    std::vector<kv::call_output> calls;         ///< messages to etcd clients
};

} // namespace conclave::core
