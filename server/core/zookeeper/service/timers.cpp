/// Timers of the service: sessions that expire, nodes that are reaped, and when the next one is
/// due.
#include "server/core/zookeeper/service/service.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::zookeeper {

void service::on_tick() {
    complaints_.summarize(std::chrono::steady_clock::time_point{now_.monotonic});
    close_silent_handshakes();
    close_abandoned_connections();
    if (host_.is_stuck_on_full_log()) {
        close_sessions();
    }
    enter_read_only_if_due();
    expire_local_sessions();
    if (!host_.place().is_serving()) {
        return;
    }
    // While the server reads no requests, clients that are connected count as alive.
    if (host_.expiry().is_blocked() && now_.monotonic >= touch_due_) {
        touch_due_ = now_.monotonic + settings_.limits.touch_interval;
        touch_all_sessions();
    }
    report_touches();
    if (host_.may_propose()) {
        expire_sessions();
    }
}

void service::expire_sessions() {
    for (const session_id id : host_.expiry().expired(sessions_, now_.monotonic)) {
        sessions_.mark_closing(id);
        ++counters_.sessions_expired;
        log(log_level::info, "session expired id=0x{:x}", id.value);
        preparation_.begin(false);
        close_session end =
            prepare_close(preparation_, id, settings_.limits.named_ephemerals_size_max);
        propose_unrequested(std::move(end));
    }
}

namespace {

/// One interval's share of what may go in a minute.
std::size_t reaped_at_once(const reaper_settings& settings) {
    const auto interval = static_cast<std::size_t>(settings.check_interval.count());
    constexpr auto minute = static_cast<std::size_t>(std::chrono::milliseconds{60'000}.count());
    const std::size_t share =
        interval < minute ? settings.per_minute_max * interval / minute : settings.per_minute_max;
    return std::max<std::size_t>(share, 1);
}

} // namespace

/// The wall clock at the start plus the time since then. Unlike the wall clock itself it does not
/// jump when an operator sets the time.
std::int64_t service::steady_wall_ms() const {
    return started_.wall_ms + (now_.monotonic - started_.monotonic) / std::chrono::milliseconds{1};
}

/// Removes containers and TTL nodes.
void service::propose_due() {
    if (now_.monotonic < reap_due_) {
        return;
    }
    reap_due_ = now_.monotonic + settings_.reaper.check_interval;
    const std::int64_t never_used_ms = settings_.reaper.container_never_used.count();
    const std::size_t count_max = reaped_at_once(settings_.reaper);
    for (const bytes& path : state_.nodes().reapable(steady_wall_ms(), never_used_ms, count_max)) {
        preparation_.begin(false);
        std::optional<tree::delete_node> removal = preparation_.reap(path);
        if (!removal) {
            preparation_.discard();
            continue;
        }
        log(log_level::info, "container or TTL node removed path={}", path);
        tree_changes what;
        what.changes.emplace_back(*std::move(removal));
        propose_unrequested(std::move(what));
    }
}

time_point service::next_deadline(time_point latest) const {
    const replica::ensemble_place place = host_.place();
    const replica::expiry_delay& expiry = host_.expiry();
    time_point next = latest;
    if (host_.may_propose()) {
        next = std::min({next, reap_due_, expiry.next_deadline(sessions_).value_or(next)});
    }
    if (place.is_serving() && expiry.is_blocked()) {
        next = std::min(next, touch_due_);
    }
    next = std::min(next, expiry.next_deadline(local_sessions_).value_or(next));
    if (place.is_following) {
        next = std::min(next, touches_.next_deadline().value_or(next));
    }
    if (place.leaderless_since) {
        const time_point since = std::max(now_.monotonic, *place.leaderless_since);
        next = std::min(next, since + settings_.limits.parking_time);
    }
    return handshakes_.next_deadline(next);
}

} // namespace conclave::zookeeper
