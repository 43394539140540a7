#include "server/core/etcd/kv/state/page_counts.hpp"

#include <algorithm>

namespace conclave::kv {

void page_counts::remember(
    bytes_view last_key, bytes_view range_end, std::int64_t revision, std::int64_t count
) {
    if (last_key.size() + range_end.size() > entry_size_max) {
        return;
    }
    if (entries_.size() == entry_count_max) {
        entries_.pop_front();
    }
    entries_.push_back({revision, count, bytes{last_key} + '\0', bytes{range_end}});
}

std::optional<std::int64_t>
page_counts::take(bytes_view key, bytes_view range_end, std::int64_t revision) {
    if (!key.ends_with('\0')) {
        return std::nullopt;
    }
    const auto found = std::ranges::find_if(entries_, [&](const entry& each) {
        return each.revision == revision && each.key == key && each.range_end == range_end;
    });
    if (found == entries_.end()) {
        return std::nullopt;
    }
    const std::int64_t count = found->count;
    entries_.erase(found);
    return count;
}

} // namespace conclave::kv
