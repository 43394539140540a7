/// Who watches what (zookeeper-protocol 8), with the rules of ZooKeeper 3.9: standard, persistent
/// and recursive watches of one connection stand side by side on one path.
#pragma once

#include "server/core/rows/segmented_map.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/protocol.hpp>
#include <conclave/types.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace conclave::session {

/// A connection: watches belong to it and go with it.
using watcher_id = strong_integer<struct watcher_id_tag, std::uint64_t>;

enum class watch_kind : std::uint8_t { data, child, persistent, recursive };

/// The `type` of checkWatches and removeWatches.
enum class watch_selection : std::int32_t {
    child = 1,
    data = 2,
    any = 3,
    persistent = 4,
    recursive = 5
};

/// Owner: the service; core thread only. Order of watchers in every answer: ascending id, so that
/// runs repeat exactly. Memory: a watch costs its path once per path plus a few words per watcher
/// (under 150 octets for the first watcher of a short path, under 40 for each further one; a unit
/// test measures both). Paths are taken as they are, valid or not (ZooKeeper's addWatch checks
/// none). The caller bounds `size`.
class watch_table {
public:
    watch_table() = default;
    watch_table(const watch_table&) = delete;
    watch_table& operator=(const watch_table&) = delete;

    /// Idempotent.
    void add(watcher_id watcher, bytes_view path, watch_kind kind);

    /// Calls `notify` once for each watcher that gets an event of this type for this path, and
    /// consumes one-shot watches, exactly as the table of zookeeper-protocol 8.3 says. `deleted`
    /// fires data and child watches with one event. The caller reports a create or delete twice:
    /// (created|deleted, path), then (children_changed, parent). `notify` runs after all watches of
    /// this event are consumed and may change the table, but not trigger again. It costs one hash
    /// lookup, and one for each ancestor that is as long as the path of a recursive watch.
    void trigger(event_type type, bytes_view path, function_ref<void(watcher_id)> notify);

    [[nodiscard]] bool contains(watcher_id watcher, bytes_view path, watch_selection which) const;

    /// @return false if there was none.
    bool remove(watcher_id watcher, bytes_view path, watch_selection which);

    /// The connection is gone. The cost follows the number of its watches, not the size of the
    /// table.
    void drop(watcher_id watcher);

    /// `drop` in steps, one for each path. @return false if they did not suffice
    [[nodiscard]] bool drop(watcher_id watcher, std::size_t& steps);

    /// Gets 1 when a watcher begins to watch a path, and -1 when that ends.
    using counter = std::function<void(bytes_view path, int change)>;

    /// Replaces the counter, which may be empty. `continue_count` gives it the present watches.
    void count_with(counter to);
    void continue_count(std::size_t steps);

    [[nodiscard]] bool is_counting() const { return counted_.has_value(); }

    [[nodiscard]] std::size_t watcher_count() const; ///< connections that hold a watch
    [[nodiscard]] std::size_t path_count() const;
    [[nodiscard]] std::size_t watch_count() const; ///< (path, watcher, kind) triples

    /// Estimates the bytes of memory of all watches, and of those that only this watcher would
    /// need.
    [[nodiscard]] std::size_t size() const { return size_; }

    [[nodiscard]] std::size_t size_of(watcher_id watcher) const;

    /// For listings that must not take long at once: visits the pairs of at least `count` rows
    /// (fewer at the end), in no order, beginning at `position` (0 at first). What was added or
    /// removed between two calls is seen or not; if the table grew much, a pair may be seen twice.
    /// @return  where to go on, or 0 when it is through
    [[nodiscard]] std::size_t visit_some(
        std::size_t position,
        std::size_t count,
        function_ref<void(bytes_view path, watcher_id watcher)> visit
    ) const;

private:
    using kind_set = std::uint8_t; ///< one bit per `watch_kind`

    /// One watcher of one path.
    struct holder {
        watcher_id watcher;
        std::uint32_t position{};   ///< of the path in the list of this watcher
        kind_set kinds{};           ///< never empty
        std::uint16_t counted_by{}; ///< the number of the counter that knows it
    };

    /// Path -> its holders, ascending by watcher, never empty. Rows do not move, so pointers to
    /// them are kept.
    using path_map = rows::segmented_map<std::vector<holder>>;
    using row = path_map::row;

    /// A path with recursive watches. A table of their own, because every event looks for all
    /// ancestors of its path here, and this one stays small.
    struct recursive_root {
        const row* at{};
        std::size_t count{}; ///< never 0
    };

    struct watched_paths {
        std::vector<row*> rows; ///< unordered, never empty
        std::size_t size = 0;
    };

    struct count_progress {
        std::size_t segment = 0;
        std::size_t bucket = 0;
        std::size_t bucket_count = 0; ///< of the segment, when its first buckets were counted
    };

    static constexpr kind_set bit(watch_kind kind) {
        return static_cast<kind_set>(1U << static_cast<unsigned>(kind));
    }

    static kind_set fired_by(event_type type);
    static kind_set selected_by(watch_selection which);

    void fire_at(bytes_view path, kind_set fired);
    void fire_above(bytes_view path);
    bool remove_at(row& at, watcher_id watcher, kind_set selected);

    /// Takes kinds from a holder, with everything that counts them. A holder without kinds must
    /// then be erased.
    void take(const row& from, holder& held, kind_set taken);
    void unlink(const row& from, const holder& held);
    void erase_if_unwatched(row& which);
    void count(bytes_view path, holder& held);

    path_map paths_;
    std::unordered_map<watcher_id, watched_paths> watchers_;
    std::unordered_map<bytes_view, recursive_root>
        recursive_;                                      ///< keys are views of keys of `paths_`
    std::map<std::size_t, std::size_t> recursive_sizes_; ///< how many of those keys have each size
    std::size_t watch_count_ = 0;
    std::size_t size_ = 0;

    counter counter_;
    std::uint16_t counter_number_ = 0;
    std::optional<count_progress> counted_; ///< nothing: the counter knows all watches

    std::vector<watcher_id> heard_; ///< of the running `trigger`; kept for its memory
};

} // namespace conclave::session
