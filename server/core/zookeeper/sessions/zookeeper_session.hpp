/// Lets sessions move between ZooKeeper and Conclave.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::zookeeper {

/// The password with which ZooKeeper lets a client resume its session. Any client can compute it.
[[nodiscard]] bytes zookeeper_session_password(std::int64_t session);

/// The row of a session that has this password (docs/formats/checkpoint.md).
[[nodiscard]] bytes zookeeper_session_row(std::int64_t session, std::int32_t timeout_ms);

} // namespace conclave::zookeeper
