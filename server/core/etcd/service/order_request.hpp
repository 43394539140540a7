/// How a write of an etcd client travels to the leader among those of ZooKeeper clients.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/replica/peer_message.hpp"

#include "conclave/protocol.hpp"

namespace conclave::replica {

/// ZooKeeper has no types from here on; a request of one of its clients with such a type is
/// unknown.
inline constexpr std::int32_t first_order_type = 1000;

[[nodiscard]] constexpr opcode type_of(kv::method what) {
    return static_cast<opcode>(first_order_type + static_cast<std::int32_t>(what));
}

[[nodiscard]] constexpr bool is_order(opcode type) {
    return static_cast<std::int32_t>(type) >= first_order_type;
}

/// Precondition: `is_order`.
[[nodiscard]] constexpr kv::method method_of(opcode type) {
    return static_cast<kv::method>(static_cast<std::int32_t>(type) - first_order_type);
}

/// The first version of the protocol between servers that knows the write.
[[nodiscard]] constexpr std::uint16_t peer_version_of(kv::method what) {
    return kv::rules_of(what) >= kv::rules_of_access ? peer_version_of_access
                                                     : peer_version_of_keys;
}

/// The encoded `kv::caller` of an order is the only identity of its request.
[[nodiscard]] inline bytes_view caller_in(const forwarded_request& order) {
    return order.who.empty() ? bytes_view{} : order.who.front().id;
}

} // namespace conclave::replica
