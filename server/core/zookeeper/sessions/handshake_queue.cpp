#include "server/core/zookeeper/sessions/handshake_queue.hpp"

#include <algorithm>

namespace conclave::zookeeper {

namespace {

/// How long a client waits for this server's log to reach what it has seen elsewhere.
constexpr std::chrono::milliseconds catch_up_time{500};

} // namespace

std::vector<connection_id> handshake_queue::take_overdue(time_point now) {
    std::vector<connection_id> overdue;
    while (!expected_.empty() && expected_.front().first <= now) {
        overdue.push_back(expected_.front().second);
        expected_.pop_front();
    }
    return overdue;
}

void handshake_queue::hold(connection_id from, zxid needs, time_point now) {
    held_.push_back({from, needs, now + catch_up_time});
}

std::vector<connection_id> handshake_queue::take_ready(zxid applied, time_point now) {
    std::vector<connection_id> ready;
    std::erase_if(held_, [&](const held_handshake& each) {
        const bool is_ready = each.needs <= applied || each.until <= now;
        if (is_ready) {
            ready.push_back(each.from);
        }
        return is_ready;
    });
    return ready;
}

void handshake_queue::await_session(connection_id by, zxid owned_since, time_point now) {
    awaited_.push_back({by, owned_since, now + catch_up_time});
}

void handshake_queue::resume_sessions(function_ref<bool(const awaited_session&)> is_over) {
    std::erase_if(awaited_, is_over);
}

time_point handshake_queue::next_deadline(time_point latest) const {
    for (const held_handshake& each : held_) {
        latest = std::min(latest, each.until);
    }
    for (const awaited_session& each : awaited_) {
        latest = std::min(latest, each.until);
    }
    return expected_.empty() ? latest : std::min(latest, expected_.front().first);
}

} // namespace conclave::zookeeper
