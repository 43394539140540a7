#include "server/core/etcd/kv/state/range_set.hpp"

#include <algorithm>

namespace conclave::kv {

void range_set::append(bytes_view key, bytes_view range_end) {
    bytes end{range_end};
    if (range_end.empty()) {
        end = bytes{key} + '\0';
    } else if (range_end == bytes_view{"\0", 1}) {
        end.clear();
    } else if (range_end <= key) {
        return;
    }
    if (!intervals_.empty() && intervals_.back().end.empty()) {
        return;
    }
    if (intervals_.empty() || intervals_.back().end < key) {
        intervals_.push_back({bytes{key}, std::move(end)});
    } else if (end.empty() || end > intervals_.back().end) {
        intervals_.back().end = std::move(end);
    }
}

std::optional<bytes_view> range_set::end_of(bytes_view key) const {
    const auto after = std::ranges::upper_bound(intervals_, key, std::less<>{}, &interval::first);
    if (after == intervals_.begin()) {
        return std::nullopt;
    }
    const bytes_view end = std::prev(after)->end;
    return end.empty() || key < end ? std::optional{end} : std::nullopt;
}

} // namespace conclave::kv
