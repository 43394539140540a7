/// Removes the fields of a request that Protocol Buffers skip and `decode` refuses.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"

#include <conclave/types.hpp>

namespace conclave::kv {

/// Returns the request, or the message of a stream, without groups, without the reserved numbers
/// 19000 to 19999, and without known fields that have another wire type. Other requests, also
/// malformed ones, are returned as they are, without a copy. Time is linear in the size.
///
/// `decode` must not learn to skip these itself: the log contains requests as bytes, and members of
/// every release must get the same result from them.
[[nodiscard]] bytes normalized(method what, bytes request);

} // namespace conclave::kv
