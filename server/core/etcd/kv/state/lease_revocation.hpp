/// Carries out a LeaseRevoke.
#pragma once

#include "server/core/etcd/kv/state/changes.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"
#include "server/core/etcd/kv/state/versions.hpp"

#include <conclave/types.hpp>

namespace conclave::kv {

/// Deletes the keys of a lease in steps, in ascending order, then the lease.
class lease_revocation {
public:
    /// Precondition: the lease exists.
    /// @param next_key  the key to continue with after a restart; empty: the first one
    explicit lease_revocation(const granted_lease& lease, bytes next_key = {})
        : lease_(lease), next_key_(std::move(next_key)) {}

    /// @return true once the lease is gone
    [[nodiscard]] bool
    work(const versions& from, const lease_table& leases, changes& to, std::size_t& steps);

    [[nodiscard]] const bytes& next_key() const { return next_key_; }

    [[nodiscard]] lease_id lease() const { return lease_.id; }

private:
    granted_lease lease_;
    bytes next_key_;
};

} // namespace conclave::kv
