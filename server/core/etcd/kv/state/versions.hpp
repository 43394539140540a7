/// The keys as they were at a revision.
#pragma once

#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/key_fetch.hpp"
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
    explicit versions(rows::write_buffer& rows) : keys_(rows), events_(rows), disk_(rows.turn()) {}

    [[nodiscard]] const key_table& keys() const { return keys_; }

    [[nodiscard]] const event_table& events() const { return events_; }

    /// The key at that revision; nothing if it did not exist. `row` is its present row.
    [[nodiscard]] std::optional<key_version> at_revision(
        bytes_view key, const key_row& row, std::int64_t revision, std::size_t& steps
    ) const;

    /// The key just before one of its changes, which must be newer than the last compaction.
    [[nodiscard]] std::optional<key_version>
    before(bytes_view key, const event_record& later, std::size_t& steps) const;

    void read_value(key_version& of, std::size_t& steps) const;

    /// Precedes the read of a change. If that will wait for the disk, it takes further steps, so
    /// that a turn has few such waits.
    void pay_for_disk(const change_place& at, rows::value_part wanted, std::size_t& steps) const;

    /// See `state::prefetch`.
    [[nodiscard]] rows::key_marks
    prefetch(std::span<const bytes_view> keys, bool with_values) const;

    /// True if the work may pause, and rows are often on disk at present.
    [[nodiscard]] bool may_pause() const {
        return disk_.may_pause() && (keys_.may_be_on_disk() || events_.may_be_on_disk());
    }

    [[nodiscard]] bool is_paused() const { return disk_.has_paused; }

    /// Both return true if the work must pause, because the disk is reading these rows.
    [[nodiscard]] bool pause_for(bytes_view key, key_needs needs = {}) const {
        return may_pause() && disk_.pause_if(look_ahead().add(key, needs));
    }

    [[nodiscard]] bool pause_for(const change_place& at, rows::value_part wanted) const {
        return may_pause() && disk_.pause_if(events_.begin_fetch(at, wanted));
    }

    [[nodiscard]] key_fetch look_ahead() const { return {keys_, events_}; }

    using visitor = function_ref<bool(bytes_view key, const key_row& row)>;

    /// Visits the keys of a range in ascending order, deleted ones included, until the visitor
    /// returns false, no steps are left, or the next rows may be on disk.
    /// @param next  where it begins, empty: at the first key. Set to where it continues.
    /// @return false if it must be continued
    [[nodiscard]] bool walk(
        const key_range& range, key_needs needs, bytes& next, std::size_t& steps, visitor visit
    ) const;

private:
    [[nodiscard]] event_record read_head(const change_place& at, std::size_t& steps) const;
    [[nodiscard]] bool
    walk_at_once(const key_range& range, bytes& next, std::size_t& steps, visitor visit) const;
    [[nodiscard]] bool walk_with_pauses(
        const key_range& range, key_needs needs, bytes& next, std::size_t& steps, visitor visit
    ) const;

    key_table keys_;
    event_table events_;
    rows::disk_turn& disk_;
};

} // namespace conclave::kv
