/// Lists a whole table of watches, for comparisons.
#pragma once

#include "server/core/zookeeper/sessions/watch_table.hpp"

#include <algorithm>

namespace conclave::session {

/// Paths ascend, and for each path the watchers.
inline std::vector<std::pair<bytes, watcher_id>> all_watches(const watch_table& of) {
    std::vector<std::pair<bytes, watcher_id>> found;
    const auto add = [&](bytes_view path, watcher_id watcher) {
        found.emplace_back(path, watcher);
    };
    for (std::size_t position = of.visit_some(0, 100, add); position != 0;) {
        position = of.visit_some(position, 100, add);
    }
    std::ranges::sort(found);
    return found;
}

} // namespace conclave::session
