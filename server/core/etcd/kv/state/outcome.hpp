/// The result of an order.
#pragma once

#include "server/core/etcd/kv/messages/answer_size.hpp"
#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"

#include <conclave/types.hpp>

#include <optional>

namespace conclave::kv {

struct outcome {
    error failed = error::none;
    bytes answer; ///< the response without its header, if it was asked for
    std::optional<granted_lease> granted;
    std::optional<lease_id> revoked;
    std::optional<lease_id> spared; ///< the caller had no right to revoke it
};

} // namespace conclave::kv
