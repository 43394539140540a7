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
    // While the server does not read from a client, that client counts as alive.
    if (now_.monotonic >= touch_due_ && may_leave_unread()) {
        touch_due_ = now_.monotonic + settings_.limits.touch_interval;
        host_.expiry().is_blocked() ? touch_all_sessions() : touch_unread_sessions();
    }
    report_touches();
    if (host_.may_propose()) {
        expire_sessions();
    }
}

bool service::may_leave_unread() const {
    return host_.expiry().is_blocked() || waiting_count_ != 0 || !delayed_.empty() ||
           turns_.has_work();
}

void service::expire_sessions() {
    for (const session_id id : host_.expiry().expired(sessions_, now_.monotonic)) {
        sessions_.mark_closing(id);
        ++counters_.sessions_expired;
        log(log_level::info, "session expired id=0x{:x}", id.value);
        force_end(id, {});
    }
}

/// The end waits for its turn among the writes, because it may take many steps. A later leader does
/// not get it, since no client waits for it.
void service::force_end(session_id which, session_id as) {
    auto notes = std::make_unique<write_notes>();
    notes->forced_as = as;
    replica::own_write write;
    write.owner = this;
    write.notes = std::move(notes);
    write.request.session = which;
    write.request.type = static_cast<std::int32_t>(opcode::close_session);
    host_.submit(std::move(write), {});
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

void service::propose_due() {
    reap_if_due();
}

/// Removes containers and TTL nodes. Many take several ticks.
void service::reap_if_due() {
    if (now_.monotonic < reap_due_ || preparing_ || applying_) {
        return;
    }
    const std::int64_t never_used_ms = settings_.reaper.container_never_used.count();
    const std::size_t left_count = reaped_at_once(settings_.reaper) - reaped_count_;
    const std::size_t count_max = std::min(left_count, turns_.limits().connection_steps / 2 + 1);
    const std::vector<bytes> paths = nodes().reapable(steady_wall_ms(), never_used_ms, count_max);
    for (const bytes& path : paths) {
        preparation_.begin(false);
        std::optional<tree::delete_node> removal = preparation_.reap(path);
        if (!removal) {
            preparation_.discard();
            continue;
        }
        log(log_level::info, "container or TTL node removed path={}", path);
        tree_changes what;
        what.changes.emplace_back(*std::move(removal));
        preparation_.accept(host_.propose_own(encode(transaction{{}, std::move(what)})));
        ++reaped_count_;
    }
    constexpr std::chrono::milliseconds pause{10};
    const bool has_more =
        paths.size() == count_max && reaped_count_ < reaped_at_once(settings_.reaper);
    reap_due_ = now_.monotonic + (has_more ? pause : settings_.reaper.check_interval);
    reaped_count_ = has_more ? reaped_count_ : 0;
}

time_point service::next_deadline(time_point latest) const {
    const replica::ensemble_place place = host_.place();
    const replica::expiry_delay& expiry = host_.expiry();
    time_point next = latest;
    if (host_.may_propose()) {
        next = std::min({next, reap_due_, expiry.next_deadline(sessions_).value_or(next)});
    }
    if (place.is_serving() && may_leave_unread()) {
        next = std::min(next, touch_due_);
    }
    next = std::min(next, expiry.next_deadline(local_sessions_).value_or(next));
    if (place.is_following) {
        next = std::min(next, touches_.next_deadline().value_or(next));
    }
    for (const delayed_requests& each : delayed_) {
        next = each.due > now_.monotonic ? std::min(next, each.due) : next;
    }
    if (place.leaderless_since) {
        const time_point since = std::max(now_.monotonic, *place.leaderless_since);
        next = std::min(next, since + settings_.limits.parking_time);
    }
    return handshakes_.next_deadline(next);
}

} // namespace conclave::zookeeper
