/// Bounds for the size of answers, which the network and the service share.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"

#include <conclave/types.hpp>

#include <cstddef>

namespace conclave::kv {

/// With a larger answer, a read fails with `request_too_large`, and a write ends with
/// `applied_without_answer`.
inline constexpr std::size_t default_answer_size_max = std::size_t{512} << 20U;

/// The answer to a Range may be as large as a message that gRPC's clients take. Unlike that to a
/// Txn, it cannot hold more than is stored.
inline constexpr std::size_t range_answer_size_max = (std::size_t{2} << 30U) - 1;

/// The service makes the answer to a read only while its connection has few unsent ones. For that,
/// the network reports each last message of a call that has at least so many bytes as sent, once
/// the connection has room for more.
inline constexpr std::size_t large_answer_size = std::size_t{4} << 10U;

/// The weight of an answer that may hold any number of keys, leases or users.
inline constexpr std::size_t listing_weight = 32;

/// The weight of the calls in progress from which on further heavy ones of a connection wait.
inline constexpr std::size_t answer_weight_max = 128;

/// How many values the answer to a call may hold whose answer the service cannot put off, such as a
/// Txn that writes and reads. 0 for reads of keys, for small answers and for malformed requests.
[[nodiscard]] std::size_t answer_weight(method what, bytes_view request);

} // namespace conclave::kv
