/// The keys as they were at a revision.
#pragma once

#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/key_table.hpp"

#include <conclave/function_ref.hpp>

#include <optional>

namespace conclave::kv {

/// A key at some revision.
struct key_version {
    key_value found; ///< its value is empty until `versions::read_value`
    change_place at; ///< the change that made it so
    bool has_value = false;
};

/// Reads keys at any revision that is not compacted. Has no state of its own.
///
/// Steps are counted down for each key and change that is looked at.
class versions {
public:
    explicit versions(rows::write_buffer& rows) : keys_(rows), events_(rows) {}

    [[nodiscard]] const key_table& keys() const { return keys_; }

    [[nodiscard]] const event_table& events() const { return events_; }

    /// The key at that revision; nothing if it did not exist. `row` is its present row.
    [[nodiscard]] std::optional<key_version> at_revision(
        bytes_view key, const key_row& row, std::int64_t revision, std::size_t& steps
    ) const;

    void read_value(key_version& of, std::size_t& steps) const;

    /// Precedes the read of a change. If that will wait for the disk, it takes further steps, so
    /// that a turn has few such waits.
    void pay_for_disk(const change_place& at, rows::value_part wanted, std::size_t& steps) const;

    /// See `state::prefetch`.
    [[nodiscard]] rows::key_marks
    prefetch(std::span<const bytes_view> keys, bool with_values) const;

    using visitor = function_ref<bool(bytes_view key, const key_row& row)>;

    /// Visits the keys of a range in ascending order, deleted ones included, until the visitor
    /// returns false or no steps are left.
    /// @param next  the key to begin with, empty: the first one. Set to the next key if the steps
    ///   did not suffice.
    /// @return false if the steps did not suffice
    [[nodiscard]] bool
    walk(const key_range& range, bytes& next, std::size_t& steps, visitor visit) const;

private:
    key_table keys_;
    event_table events_;
};

} // namespace conclave::kv
