/// The leases, and which keys are attached to them.
#pragma once

#include "server/core/etcd/kv/state/key_table.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::kv {

/// The id of a lease. 0 means "no lease".
using lease_id = strong_integer<struct lease_id_tag, std::int64_t>;

struct granted_lease {
    lease_id id;
    std::int64_t ttl{}; ///< seconds

    friend bool operator==(const granted_lease&, const granted_lease&) = default;
};

/// Tables `kv_lease` and `kv_attached`. Has no state of its own, and does not know when a lease
/// expires. A damaged row is thrown as `rows::corrupt_state`.
class lease_table {
public:
    explicit lease_table(rows::write_buffer& rows) : rows_(rows), keys_(rows) {}

    [[nodiscard]] std::optional<granted_lease> find(lease_id which) const;
    void insert(const granted_lease& lease);
    void erase(lease_id which);

    /// Visits all leases in ascending order of their ids, negative ones last.
    void for_each(function_ref<void(const granted_lease& each)> visit) const;

    /// The next lease in that order; after 0, the first one.
    [[nodiscard]] std::optional<lease_id> next_after(lease_id which) const;

    /// The leases to which keys are attached, although they do not exist. For imports.
    [[nodiscard]] std::vector<lease_id> find_missing() const;

    void attach(lease_id to, bytes_view key);

    /// Precondition: the row of the key no longer names that lease.
    void detach(lease_id from, bytes_view key);

    using key_visitor = function_ref<bool(bytes_view key)>;

    /// Visits the keys that are attached to a lease and not before `from`, in ascending order,
    /// until the visitor returns false.
    void for_each_key(lease_id of, bytes_view from, key_visitor visit) const;

    /// Both walks take a step for each row, also for an erased one, and return true at the end.
    /// @param next  the key to begin with; set to the next one if the steps did not suffice
    [[nodiscard]] bool walk_keys(
        lease_id of, bytes& next, std::size_t& steps, function_ref<void(bytes_view key)> visit
    ) const;

    /// @param after  the last lease that was looked at; 0 at first
    [[nodiscard]] bool
    walk(lease_id& after, std::size_t& steps, function_ref<void(lease_id each)> visit) const;

private:
    void for_each_key(lease_id of, bytes_view from, key_visitor visit, key_visitor pass) const;

    /// Visits the keys of a lease among those that share a row with `from` and are not before it.
    /// @return false if the visitor did
    [[nodiscard]] bool for_each_long_key(lease_id of, bytes_view from, key_visitor visit) const;

    rows::write_buffer& rows_;
    key_table keys_;
};

} // namespace conclave::kv
