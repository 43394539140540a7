/// Timers of the replica: sessions that expire, nodes that are reaped, and when the next one is
/// due.
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::replica {

void replica::on_tick(instant now) {
    const time_point due = next_deadline();
    now_ = now;
    complaints_.summarize(std::chrono::steady_clock::time_point{now.monotonic});
    expiry_.on_tick(due, now.monotonic);
    core_->advance(now.monotonic, now.wall_ms);
    pump();
    close_silent_handshakes();
    close_abandoned_connections();
    if (is_stuck_on_full_log()) {
        close_sessions();
    }
    enter_read_only_if_due();
    calls_.on_tick(leaderless_since_, now.monotonic);
    expiry_.on_input(has_too_much_in_flight(), now.monotonic);
    expire_local_sessions();
    if (!is_serving()) {
        return;
    }
    if (expiry_.take_touch(now.monotonic, settings_.limits.touch_interval)) {
        touch_all_sessions();
    }
    report_touches();
    adopt_configured_members();
    if (may_propose_own()) {
        expire_sessions();
        calls_.propose_due(expiry_, now.monotonic);
        reap();
    }
}

/// A proposal of the leader itself must not overtake a request that waits, such as a
/// reconfiguration after another one: own writes are applied in their order.
bool replica::may_propose_own() const {
    return is_leading() && core_->can_propose() && !writes_.has_unsent() && has_room_for(0) &&
           !lacks_log_room();
}

void replica::expire_sessions() {
    for (const session_id id : expiry_.expired(sessions_, now_.monotonic)) {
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
std::int64_t replica::steady_wall_ms() const {
    return started_.wall_ms + (now_.monotonic - started_.monotonic) / std::chrono::milliseconds{1};
}

void replica::reap() {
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

time_point replica::next_deadline() const {
    time_point next = core_->next_deadline();
    next = std::min(next, checkpoints_.next_deadline().value_or(next));
    if (may_propose_own()) {
        next = std::min(next, reap_due_);
        next = std::min(next, expiry_.next_deadline(sessions_).value_or(next));
        next = std::min(next, calls_.next_proposal(expiry_).value_or(next));
    }
    next = std::min(next, calls_.next_deadline(leaderless_since_).value_or(next));
    if (is_serving()) {
        next = std::min(next, expiry_.next_touch().value_or(next));
    }
    next = std::min(next, expiry_.next_deadline(local_sessions_).value_or(next));
    if (is_following()) {
        next = std::min(next, touches_.next_deadline().value_or(next));
    }
    if (leaderless_since_) {
        next = std::min(
            next, std::max(now_.monotonic, *leaderless_since_) + settings_.limits.parking_time
        );
    }
    return handshakes_.next_deadline(next);
}

} // namespace conclave::replica
