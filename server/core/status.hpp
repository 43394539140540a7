/// The figures of the replica and of its services together, for operators.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/replica/status.hpp"
#include "server/core/zookeeper/service/status.hpp"

#include <array>
#include <cstdint>

namespace conclave::core {

/// Counters since the start or the last reset.
struct counters : replica::counters, zookeeper::counters {
    std::array<std::int64_t, kv::method_numbers> calls{}; ///< of etcd clients, by kv::method
};

struct status : replica::status, zookeeper::status {};

} // namespace conclave::core
