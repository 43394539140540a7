/// Asks the disk for the rows that work on keys needs next.
#pragma once

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/key_table.hpp"

#include <limits>

namespace conclave::kv {

/// The versions and values that will be read for the next keys.
struct key_needs {
    static constexpr std::int64_t newest = std::numeric_limits<std::int64_t>::max();
    static constexpr std::int64_t all = std::numeric_limits<std::int64_t>::max();

    std::int64_t revision = newest; ///< it must not be compacted
    std::int64_t value_count = 0;   ///< of the first keys that exist
    bool takes_copy = true; ///< of a small value in the row of its key; writes read the history
};

[[nodiscard]] inline key_needs needs_of(const delete_range_request& what, bool wants_answer) {
    return {key_needs::newest, what.prev_kv && wants_answer ? key_needs::all : 0, false};
}

[[nodiscard]] inline key_needs needs_of(const put_request& what, bool wants_answer) {
    return {key_needs::newest, what.ignore_value || (what.prev_kv && wants_answer) ? 1 : 0, false};
}

/// One look ahead, which never waits for the disk. Without its limits, the first rows could be
/// evicted before the last ones arrive.
class key_fetch {
public:
    key_fetch(const key_table& keys, const event_table& events) : keys_(keys), events_(events) {}

    [[nodiscard]] bool is_full() const { return key_count_ >= key_count_max || size_ >= size_max; }

    /// @return true if reading the key would wait for the disk
    bool add(bytes_view key, key_needs needs = {});

    /// The same for a row that is in memory. Counts its value down in `needs`.
    bool add_changes(const key_row& of, key_needs& needs);

    /// Adds the keys of a range from `from` on, as far as their rows are in memory.
    void add_range(const key_range& range, bytes_view from, key_needs needs);

private:
    static constexpr std::size_t key_count_max = 100;
    static constexpr std::size_t size_max = std::size_t{1} << 20U;

    const key_table& keys_;
    const event_table& events_;
    std::size_t key_count_ = 0;
    std::size_t size_ = 0; ///< of the values; the newest one of a key stands for an older one
};

} // namespace conclave::kv
