/// The leases that have expired last, for operators.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"

#include <cstdint>
#include <deque>
#include <vector>

namespace conclave::etcd {

struct expired_lease {
    kv::granted_lease lease;
    std::int64_t wall_ms = 0;
    std::vector<bytes> keys; ///< the first of them, shortened if they are long
    bool has_more_keys = false;
};

/// Decides nothing, and is bounded.
class expired_leases {
public:
    /// To be called before the revocation is applied, which deletes the keys.
    void note(const kv::state& keys, const kv::granted_lease& lease, std::int64_t wall_ms);

    /// The newest is at the end.
    [[nodiscard]] const std::deque<expired_lease>& newest() const { return newest_; }

    /// Of all since the start.
    [[nodiscard]] std::int64_t count() const { return count_; }

private:
    std::deque<expired_lease> newest_;
    std::int64_t count_ = 0;
};

} // namespace conclave::etcd
