/// Timers of the service: sessions that expire, nodes that are reaped, and when the next one is
/// due.
#include "server/core/zookeeper/service/budget_delays.hpp"
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::zookeeper {

void session_keeper::review_sessions() {
    close_silent_handshakes();
    close_abandoned_connections();
    if (replica::sends_clients_away(host_.place().available)) {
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

bool session_keeper::may_leave_unread() const {
    return host_.expiry().is_blocked() || requests_.waiting_count() != 0 || delays_.has_delayed() ||
           turns_.has_work() || turns_.has_waiting();
}

void session_keeper::expire_sessions() {
    const rate_limited_log::time_point logged_at{now_.monotonic};
    expiries_.summarize(logged_at);
    for (const session_id id : host_.expiry().expired(sessions_, now_.monotonic)) {
        sessions_.mark_closing(id);
        ++counters_.sessions_expired;
        expiries_.line(
            logged_at,
            log_level::info,
            "session expired id=0x{:x}{}",
            id.value,
            host_.tenant().log_field
        );
        force_end(id, {});
    }
}

/// The end waits for its turn among the writes, because it may take many steps. A later leader does
/// not get it, since no client waits for it.
void session_keeper::force_end(session_id which, session_id as) {
    auto notes = std::make_unique<write_notes>();
    notes->forced_as = as;
    replica::own_write write;
    write.owner = &service_;
    write.notes = std::move(notes);
    write.request.session = which;
    write.request.type = static_cast<std::int32_t>(opcode::close_session);
    host_.submit(std::move(write), {});
}

time_point session_keeper::next_session_deadline(time_point latest) const {
    const replica::ensemble_place place = host_.place();
    const replica::expiry_delay& expiry = host_.expiry();
    time_point next = latest;
    if (host_.may_propose()) {
        next = std::min({next, expiry.next_deadline(sessions_).value_or(next)});
    }
    if (place.is_serving() && may_leave_unread()) {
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

/// Expired, or closed from another connection.
void session_keeper::close_connection_of(session_id closed, connection_id except) {
    connection* owner = clients_.of_session(closed);
    if (owner != nullptr && owner->id != except) {
        clients_.close_after_output(*owner);
    }
}

bool session_keeper::end_session(session_id which, instant now) {
    host_.begin_input(now);
    const replica::ensemble_place place = host_.place();
    if (place.is_following && sessions_.find(which) != nullptr &&
        host_.version_of(place.leader) >= replica::peer_version_of_operators) {
        send(place.leader, end_session_message{which});
        return true;
    }
    if (!host_.may_propose() || !sessions_.mark_closing(which)) {
        return false;
    }
    log(log_level::info, "session ended by an operator id=0x{:x}", which.value);
    force_end(which, which);
    return true;
}

/// Their pings wait behind requests that this server does not take yet. That does not excuse a
/// client that does not read its replies.
void session_keeper::touch_unread_sessions() {
    const auto is_unread = [this](const connection& each) {
        if (each.phase != connection_phase::established || each.is_held_back || each.awaits_room) {
            return false;
        }
        const bool refuses_writes = each.waiting.holds_back_writes() ||
                                    turns_.has_enough_in_flight(each.account, now_.monotonic);
        const bool logs_in =
            !each.waiting.empty() && is_authentication(each.waiting.front().header.type);
        const bool is_parked = each.account.awaits == replica::account::wait::rows;
        return !logs_in && (refuses_writes || is_parked || !requests_.can_take(each, {}));
    };
    for (const connection_id id : clients_.ids_that(is_unread)) {
        connection& each = *clients_.find(id);
        each.waiting.empty() ? presume_alive(each) : note_activity(each);
    }
}

} // namespace conclave::zookeeper
