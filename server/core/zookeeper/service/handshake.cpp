/// How a connection gets its session (zookeeper-protocol 2).
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::zookeeper {

namespace {

/// The password of a session in read-only mode, which one server keeps to itself. Every server can
/// tell by the password which kind of session a client brings. The key is derived from the password
/// of an id that no session has.
bytes local_session_password(const secret& key, session_id id) {
    const bytes derived = session_password(key, session_id{-1});
    secret own{};
    std::copy_n(derived.begin(), own.size(), own.begin());
    return session_password(own, id);
}

} // namespace

void session_keeper::on_handshake(
    connection& from, bytes_view frame, time_point arrived, bool may_wait
) {
    const std::optional<connect_request> request = decode_connect_request(frame);
    // Read-only mode exists for a server that is cut off, so its clients are not sent away.
    const bool is_answered =
        (serves_clients() && !replica::sends_clients_away(host_.place().available)) ||
        (is_read_only_ && request && request->read_only.value_or(false));
    if (!request || !is_answered) {
        return clients_.close_after_output(from);
    }
    if (may_wait && hold_handshake(from, *request, frame)) {
        return;
    }
    if (!throttle_.admit(request->session != session_id{}, now_.monotonic)) {
        ++counters_.connections_throttled;
        return clients_.close_after_output(from);
    }
    from.is_old_client = !request->read_only.has_value();
    if (request->last_zxid_seen > newest_zxid()) {
        complain<log_level::warning>(
            "client refused because it has seen a newer state peer={}:{} client_zxid=0x{:x} "
            "server_zxid=0x{:x}: if this lasts, the server has lost data or was restored. Check "
            "its data directory, or restart the client",
            from.peer.ip,
            from.peer.port,
            request->last_zxid_seen.value,
            newest_zxid().value
        );
        return clients_.close_after_output(from);
    }
    const std::int32_t timeout_ms = std::clamp(
        request->timeout_ms, settings_.session_timeout_ms_min, settings_.session_timeout_ms_max
    );
    const bool is_new = request->session == session_id{};
    if (is_read_only_) {
        is_new ? open_local_session(from, timeout_ms)
               : resume_local_session(from, *request, timeout_ms);
    } else {
        is_new ? open_session_for(from, timeout_ms, arrived)
               : resume_session_for(from, *request, timeout_ms);
    }
}

/// zab 4.2: who moves from a server that is a moment ahead need not look for another one.
/// @return true if the frame will be looked at again.
bool session_keeper::hold_handshake(
    connection& from, const connect_request& request, bytes_view frame
) {
    const bool is_behind = request.last_zxid_seen > newest_zxid();
    if (!is_behind || host_.place().is_alone || is_read_only_) {
        return false;
    }
    from.phase = connection_phase::catching_up;
    from.held_frames.emplace_back(frame);
    handshakes_.hold(from.id, request.last_zxid_seen, now_.monotonic);
    return true;
}

/// Repeats the handshakes of clients that have seen a newer state, once that state is applied here,
/// or after a moment.
void session_keeper::resume_held_handshakes() {
    const std::vector<connection_id> ready = handshakes_.take_ready(newest_zxid(), now_.monotonic);
    if (ready.empty()) {
        return;
    }
    for (const connection_id id : ready) {
        connection* const from = clients_.find(id);
        if (from == nullptr || from->phase != connection_phase::catching_up) {
            continue;
        }
        const std::vector<bytes> frames = std::exchange(from->held_frames, {});
        from->phase = connection_phase::awaiting_handshake;
        on_handshake(*from, frames.front(), now_.monotonic, false);
        for (std::size_t next = 1; next < frames.size(); ++next) {
            if (from->phase != connection_phase::closing) {
                requests_.on_request(*from, frames[next], now_.monotonic);
            }
        }
    }
}

session_id session_keeper::draw_session() {
    // A clock that was set back between two starts may offer ids that still live.
    while (sessions_.find(next_session_) != nullptr) {
        next_session_ = session_id{next_session_.value + 1};
    }
    const session_id drawn = next_session_;
    next_session_ = session_id{drawn.value + 1};
    return drawn;
}

bool session_keeper::knows_password(const connect_request& request) const {
    const bytes_view given = request.password.value_or(bytes_view{});
    if (equal_in_constant_time(session_password(*host_.password_key(), request.session), given)) {
        return true;
    }
    const bytes imported = state_.imported_password(request.session);
    return !imported.empty() && equal_in_constant_time(imported, given);
}

bool session_keeper::knows_local_password(const connect_request& request) const {
    const bytes expected = local_session_password(*host_.password_key(), request.session);
    return equal_in_constant_time(expected, request.password.value_or(bytes_view{}));
}

void session_keeper::open_session_for(
    connection& from, std::int32_t timeout_ms, time_point arrived
) {
    if (!host_.room().accepts(replica::work::cleanup)) {
        return clients_.close_after_output(from);
    }
    from.phase = connection_phase::opening;
    from.statistics.last_xid = xid{0}; // ZooKeeper shows this number for createSession
    from.session = draw_session();
    from.timeout_ms = timeout_ms;
    bytes timeout;
    jute::writer{timeout}(timeout_ms);
    const turn at{arrived, between(arrived, now_.monotonic), false};
    static_cast<void>(requests_.submit(from, opcode::create_session, timeout, at));
}

void session_keeper::resume_session_for(
    connection& from, const connect_request& request, std::int32_t timeout_ms
) {
    // The password first, so that a stranger cannot disturb the rightful owner
    // (zookeeper-protocol 2.2 [DIV]).
    if (!knows_password(request)) {
        return refuse_session(from);
    }
    // No watch event would tell this client that a restore has undone its locks and cached data.
    const zxid resumable_from =
        state_.zxids() ? state_.zxids()->resumable_from : zxid{history_.restore_epoch(), 0};
    if (request.last_zxid_seen != zxid{} && request.last_zxid_seen < resumable_from) {
        return refuse_session(from);
    }
    from.timeout_ms = timeout_ms;
    // Only the leader knows which sessions live: one that was opened a moment ago may not be
    // applied here.
    if (host_.place().is_following) {
        from.phase = connection_phase::revalidating;
        from.session = request.session;
        return ask_leader_about_session(from);
    }
    const session::session_state* known = sessions_.find(request.session);
    if (known == nullptr) { // a follower may have applied its opening first
        from.phase = connection_phase::revalidating;
        from.session = request.session;
        return confirm_unknown_session(
            {server_.self, {host_.place().current, request.session, from.id.value, from.timeout_ms}}
        );
    }
    if (known->closing) {
        return clients_.close_after_output(from); // not decided yet: it comes again
    }
    take_session(request.session, {server_.self, from.id.value}, timeout_ms);
    resume(from, request.session, host_.place().newest);
}

void session_keeper::resume(connection& with, session_id session, zxid owned_since) {
    replace_connection_of(session);
    establish(with, session, owned_since);
    await_earlier_writes(with);
}

void session_keeper::replace_connection_of(session_id session) {
    if (connection* previous = clients_.of_session(session); previous != nullptr) {
        clients_.close_after_output(*previous);
    }
}

void session_keeper::ask_leader_about_session(const connection& from) {
    const epoch in = host_.place().current;
    send(
        host_.place().leader, revalidate_message{in, from.session, from.id.value, from.timeout_ms}
    );
}

/// The leader has given the session to this connection.
void session_keeper::begin_session(connection& with, zxid owned_since) {
    const std::chrono::milliseconds timeout{with.timeout_ms};
    sessions_.renegotiate(with.session, timeout, now_.monotonic);
    resume(with, with.session, owned_since);
    requests_.drain(with);
}

/// The leader knows the session and this server does not, so what opened it is on its way here.
void session_keeper::await_session(const connection& by, zxid owned_since) {
    handshakes_.await_session(by.id, owned_since, now_.monotonic);
}

void session_keeper::resume_awaited_sessions() {
    handshakes_.resume_sessions([&](const handshake_queue::awaited_session& each) {
        connection* const by = clients_.find(each.by);
        if (by == nullptr || by->phase != connection_phase::revalidating) {
            return true;
        }
        if (host_.place().is_following && sessions_.find(by->session) != nullptr) {
            begin_session(*by, each.owned_since);
            return true;
        }
        if (each.until <= now_.monotonic) {
            clients_.close_after_output(*by); // the client comes again
            return true;
        }
        return false;
    });
}

void session_keeper::establish(connection& with, session_id session, zxid owned_since) {
    with.phase = connection_phase::established;
    with.session = session;
    with.owned_since = owned_since;
    with.statistics.last_operation = opcode::create_session;
    clients_.bind(session, with);
    // The client of an imported session keeps its password, so that it can return to the system
    // that the session came from.
    bytes password = with.is_local ? bytes{} : state_.imported_password(session);
    if (password.empty()) {
        password = with.is_local ? local_session_password(*host_.password_key(), session)
                                 : session_password(*host_.password_key(), session);
    }
    append_connect_response(
        with.outbox,
        {with.timeout_ms,
         session,
         password,
         with.is_old_client ? std::nullopt : std::optional{with.is_local}}
    );
    ++counters_.packets_sent;
    ++with.statistics.sent;
    clients_.mark_output(with);
}

/// How a client learns that its session is over (zookeeper-protocol 2.2, refusal).
void session_keeper::refuse_session(connection& from) {
    const bytes no_password(session_password_size, '\0');
    append_connect_response(
        from.outbox,
        {0,
         session_id{},
         no_password,
         from.is_old_client ? std::nullopt : std::optional{is_read_only_}}
    );
    ++counters_.packets_sent;
    clients_.close_after_output(from);
}

void session_keeper::close_silent_handshakes() {
    for (const connection_id id : handshakes_.take_overdue(now_.monotonic)) {
        connection* const silent = clients_.find(id);
        const bool is_stuck =
            silent != nullptr && (silent->phase == connection_phase::awaiting_handshake ||
                                  silent->phase == connection_phase::revalidating);
        if (is_stuck) {
            ++counters_.handshakes_timed_out;
            clients_.close_after_output(*silent);
        }
    }
}

bool session_keeper::serves_clients() const {
    const replica::ensemble_place place = host_.place();
    return place.is_serving() && (settings_.leader_serves || !place.is_leading || place.is_alone);
}

} // namespace conclave::zookeeper
