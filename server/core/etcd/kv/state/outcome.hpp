/// The result of an order.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"

#include <conclave/types.hpp>

#include <optional>

namespace conclave::kv {

/// An answer that is larger fails with `request_too_large`. If it is the answer to a write, the
/// write has taken effect.
inline constexpr std::size_t default_answer_size_max = std::size_t{512} << 20U;

struct outcome {
    error failed = error::none;
    bytes answer; ///< the response without its header, if it was asked for
    std::optional<granted_lease> granted;
    std::optional<lease_id> revoked;
    std::optional<lease_id> spared; ///< the caller had no right to revoke it
};

} // namespace conclave::kv
