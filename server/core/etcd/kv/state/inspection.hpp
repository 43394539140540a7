/// Reads keys and leases for operators, in ways that etcd's API does not have.
#pragma once

#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/state.hpp"

#include <conclave/function_ref.hpp>

#include <optional>

namespace conclave::kv {

/// Shows the newest finished revision and checks no rights. Views are valid until the next write or
/// checkpoint; those given to a visitor during the visit.
class inspection {
public:
    explicit inspection(const state& of) : state_(of) {}

    /// `found` has no value; nothing: the key is deleted.
    using key_visitor = function_ref<bool(bytes_view key, const std::optional<key_value>& found)>;

    /// Visits the keys that are not before `from` in ascending order, until the visitor returns
    /// false. Deleted keys are visited until their rows are gone, so that the visitor can limit the
    /// work.
    void for_each_key(bytes_view from, key_visitor visit) const;

    /// `value_size` is nothing if the key is deleted.
    using size_visitor = function_ref<bool(bytes_view key, std::optional<std::size_t> value_size)>;

    /// Visits the same keys as `for_each_key`, with the sizes of their values, and reads no value.
    /// The sizes include the changes of an unfinished order.
    void for_each_size(bytes_view from, size_visitor visit) const;

    /// Visits all changes that this server keeps, from that place on.
    void for_each_change_size(const change_place& from, event_table::key_size_visitor visit) const;

    /// True if that change holds the current value of its key.
    [[nodiscard]] bool is_live(const change_place& at, bytes_view key) const;

    /// The last change of a key before a revision; a deletion has version 0. Nothing if there is
    /// none, or if a compaction has removed it.
    [[nodiscard]] std::optional<key_value>
    change_before(bytes_view key, std::int64_t revision) const;

    /// The key with its value; nothing if it does not exist.
    [[nodiscard]] std::optional<key_value> find(bytes_view key) const;

    [[nodiscard]] const lease_table& leases() const;

private:
    const state& state_;
};

} // namespace conclave::kv
