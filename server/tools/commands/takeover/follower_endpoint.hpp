/// Serves the admin endpoint while a server follows ZooKeeper: a page, `/v1/takeover`, metrics and
/// probes. It changes nothing.
#pragma once

#include "server/configuration/load.hpp"
#include "server/tools/from_zookeeper/takeover/status.hpp"

#include <functional>
#include <memory>

namespace conclave {

class follower_endpoint {
public:
    /// Has the address, the keys and the permissions of the server's own endpoint. If the port is
    /// taken, it logs a warning and serves nothing. `current` is called on another thread.
    follower_endpoint(const configuration::loaded& read, std::function<takeover::status()> current);
    ~follower_endpoint();

private:
    class service;
    std::unique_ptr<service> service_;
};

} // namespace conclave
