#include "server/core/zookeeper/sessions/session_touches.hpp"

#include <algorithm>
#include <utility>

namespace conclave::zookeeper {

void session_touches::add(connection& by) {
    if (!by.is_touched) {
        by.is_touched = true;
        sessions_.push_back({by.session, by.timeout_ms});
        connections_.push_back(by.id);
    }
}

std::vector<touch_message> session_touches::take_report(
    client_table& clients, time_point now, std::chrono::milliseconds interval, std::size_t count_max
) {
    std::vector<touch_message> messages;
    if (sessions_.empty() || now < due_) {
        return messages;
    }
    due_ = now + interval;
    const std::vector<touched_session> all = std::exchange(sessions_, {});
    for (auto next = all.begin(); next != all.end();) {
        const auto end = next + std::min(static_cast<std::ptrdiff_t>(count_max), all.end() - next);
        messages.push_back({{next, end}});
        next = end;
    }
    for (const connection_id id : std::exchange(connections_, {})) {
        if (connection* const at = clients.find(id); at != nullptr) {
            at->is_touched = false;
        }
    }
    return messages;
}

} // namespace conclave::zookeeper
