/// Carries out a DeleteRange.
#pragma once

#include "server/core/etcd/kv/state/changes.hpp"
#include "server/core/etcd/kv/state/versions.hpp"

#include <conclave/types.hpp>

#include <vector>

namespace conclave::kv {

/// A key that is about to be deleted.
struct doomed_key {
    bytes key;
    key_record record;
};

/// Deletes the keys of a range in steps, in ascending order.
class range_deletion {
public:
    /// `request` must live as long as this.
    /// @param next_key  the key to continue with after a restart; empty: the first one
    explicit range_deletion(const delete_range_request& request, bytes next_key = {})
        : request_(request), next_key_(std::move(next_key)) {}

    /// Appends the fields of the response that come after its header, if there is an answer.
    /// @return true once all keys are deleted
    [[nodiscard]] bool work(const versions& from, changes& to, bytes* answer, std::size_t& steps);

    [[nodiscard]] const bytes& next_key() const { return next_key_; }

private:
    void remove(const versions& from, changes& to, const doomed_key& key, bytes* answer);

    const delete_range_request& request_;
    bytes next_key_;
    std::int64_t deleted_count_ = 0;
};

} // namespace conclave::kv
