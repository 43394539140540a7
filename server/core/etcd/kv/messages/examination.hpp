/// Checks requests without looking at any key.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/method.hpp"

#include <conclave/types.hpp>

#include <cstddef>

namespace conclave::kv {

/// A Txn may have as many comparisons, and as many operations on each branch. A Txn inside it may
/// have what is left: 128 less the largest of the three counts. It is etcd's default
/// (`--max-txn-ops`).
inline constexpr std::size_t operation_count_max = 128;

/// All operations of a Txn, with those of Txns inside it. (etcd has no such bound, and takes a
/// second to check the largest that fits into a message.) With one level of Txns inside it there
/// are 8,256 at most. A higher limit for a branch raises this one to twice as much.
inline constexpr std::size_t operation_total_max = 16'384;

/// etcd's default (`--max-request-bytes`).
inline constexpr std::size_t write_size_max = std::size_t{3} << 19U;

/// The highest values that a server may have in place of the two defaults.
inline constexpr std::size_t write_size_ceiling = std::size_t{32} << 20U;
inline constexpr std::size_t operation_count_ceiling = 100'000;

struct examined_request {
    error objection = error::none;
    bool is_read = false;         ///< a Range, or a Txn without a write on any branch
    bool is_serializable = false; ///< of a read: it may be answered from this server's state as is
    bool needs_space = false;     ///< of a write: it is refused while the quota is exceeded

    bool has_ranges = false; ///< of a write: its cost follows from the state

    friend bool operator==(const examined_request&, const examined_request&) = default;
};

/// Checks a request of the service KV, a LeaseGrant, a LeaseRevoke or a RoleGrantPermission, as the
/// server does that was asked, before anything else happens. Of other methods it checks the size.
///
/// A request without objection can be decoded. Memory and time are bounded by its size.
[[nodiscard]] examined_request examine(
    method what,
    bytes_view request,
    std::size_t size_max = write_size_max,
    std::size_t count_max = operation_count_max
);

} // namespace conclave::kv
