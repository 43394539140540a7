/// Finds the settings that a new server needs because the same lines mean less to ZooKeeper.
#pragma once

#include "server/tools/commands/takeover/java_process.hpp"

namespace conclave {

struct implied_setting {
    std::string key;
    std::string value;  ///< empty: ZooKeeper's behavior could not be determined
    std::string reason; ///< a clause about what ZooKeeper does
};

/// With these settings, the new server admits the same clients as `old`. May connect to `old`.
[[nodiscard]] std::vector<implied_setting> implied_settings(const zookeeper_process& old);

} // namespace conclave
