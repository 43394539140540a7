/// Sessions that move between servers, and signs of life that followers report to the leader (zab
/// 4.4).
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <utility>

namespace conclave::replica {

namespace {

/// This request is first in the queue of a resumed session until the writes of its earlier
/// connections are decided. No client has sent it, so it gets no reply.
constexpr request_header resumption_header{xid{0}, opcode::create_session};

} // namespace

void replica::note_activity(connection& at) {
    if (at.is_local) {
        return local_sessions_.touch(at.session, now_.monotonic);
    }
    sessions_.touch(at.session, now_.monotonic);
    if (is_following()) {
        touches_.add(at);
    }
}

void replica::report_touches() {
    if (!is_following()) {
        return;
    }
    const limit_settings& limits = settings_.limits;
    for (touch_message& each : touches_.take_report(
             clients_, now_.monotonic, limits.touch_interval, limits.touch_count_max
         )) {
        send(core_->leader(), std::move(each));
    }
}

/// A report from any server keeps the session alive. A new timeout counts only from the server
/// where the session lives.
void replica::on_touched(server_id from, const touch_message& what) {
    for (const touched_session& each : what.sessions) {
        sessions_.touch(each.id, now_.monotonic);
        const session::session_state* const known = sessions_.find(each.id);
        const std::chrono::milliseconds timeout{each.timeout_ms};
        if (known == nullptr || known->timeout == timeout || each.timeout_ms <= 0) {
            continue;
        }
        if (directory_.may_be_at(each.id, from)) {
            sessions_.renegotiate(each.id, timeout, now_.monotonic);
        }
    }
}

void replica::on_revalidate(server_id from, const revalidate_message& what) {
    if (!is_leading() || what.in != core_->current_epoch()) {
        return;
    }
    const session::session_state* known = sessions_.find(what.session);
    if (known != nullptr && known->closing) {
        return directory_.await_close({from, what});
    }
    if (known == nullptr && !directory_.is_opening(what.session)) {
        return confirm_unknown_session({from, what});
    }
    const bool is_valid = known == nullptr || !known->closing;
    if (is_valid) {
        take_session(what.session, {from, what.connection}, what.timeout_ms);
        if (connection* const left = clients_.of_session(what.session); left != nullptr) {
            left->is_left_behind = true;
        }
    }
    const zxid newest = core_->last().at;
    send(from, revalidate_answer{what.in, what.session, what.connection, is_valid, newest});
}

/// Nothing here knows the session. It has ended only if this server still leads, which a barrier
/// proves: under a newer leader it may have been opened.
void replica::confirm_unknown_session(session_directory::question asked) {
    const std::uint64_t token = writes_.draw_sequence();
    directory_.await_barrier(token, std::move(asked));
    core_->barrier(token);
}

/// A server that gets no answer asks the next leader.
void replica::answer_unknown_session(const session_directory::question& asked, bool is_confirmed) {
    const auto& [asker, what] = asked;
    if (!is_confirmed || !is_leading() || what.in != core_->current_epoch()) {
        return;
    }
    if (asker != settings_.self) {
        return send(asker, revalidate_answer{what.in, what.session, what.connection, false, {}});
    }
    connection* const from = clients_.find(connection_id{what.connection});
    if (from != nullptr && from->phase == connection_phase::revalidating) {
        refuse_session(*from);
    }
}

/// The leader's word on where a session lives now.
void replica::take_session(session_id session, session_place by, std::int32_t timeout_ms) {
    directory_.move(session, by);
    ++counters_.sessions_revalidated;
    sessions_.renegotiate(session, std::chrono::milliseconds{timeout_ms}, now_.monotonic);
}

void replica::on_revalidated(const revalidate_answer& what) {
    if (!is_following() || what.in != core_->current_epoch()) {
        return; // of an earlier leader
    }
    connection* at = clients_.find(connection_id{what.connection});
    if (at == nullptr ||
        (at->phase == connection_phase::closing && clients_.of_session(what.session) != at)) {
        if (what.is_valid) { // its client has gone, perhaps to where the session was before
            send(
                core_->leader(), revalidate_answer{what.in, what.session, what.connection, {}, {}}
            );
        }
        return;
    }
    if (at->phase != connection_phase::revalidating || at->session != what.session) {
        return; // it was answered already
    }
    if (!what.is_valid) {
        return refuse_session(*at);
    }
    sessions_.find(what.session) == nullptr ? await_session(*at, what.newest)
                                            : begin_session(*at, what.newest);
}

/// A client that has lost a reply finds out by a read whether its write took effect (decision 14).
/// So no request of a resumed session is answered while an earlier write is undecided.
///
/// In an ensemble, an empty multi is committed first. It follows everything that the leader has
/// proposed, and it makes a server that was cut off drop what it still holds of the session, before
/// that server can forward it to a later leader. A standalone server only has to apply its own
/// proposals. A server whose log has no room left can do no more.
void replica::await_earlier_writes(connection& of) {
    using state = waiting_request::state;
    const turn first{now_.monotonic, {}, true};
    if (!is_alone() && has_room_for(0)) {
        bytes no_operations;
        jute::writer{no_operations}(multi_header{-1, true, -1});
        const std::uint64_t sequence = submit(of, opcode::multi, no_operations, first);
        writes_.newest().is_resumption = true;
        enqueue(of, {state::in_flight, resumption_header, first.arrived, {}, sequence, {}}, first);
    } else if (of.owned_since > last_applied()) {
        resumed_.emplace(of.owned_since, of.id);
        enqueue(of, {state::barrier, resumption_header, first.arrived, {}, 0, {}}, first);
    }
}

void replica::end_wait_for_earlier_writes(connection& of) {
    static_cast<void>(of.waiting.pop()); // it has no reply
    --waiting_count_;
    drain(of);
}

void replica::release_resumed_sessions() {
    while (!resumed_.empty() && resumed_.begin()->first <= last_applied()) {
        if (connection* const waiting =
                clients_.find(resumed_.extract(resumed_.begin()).mapped())) {
            end_wait_for_earlier_writes(*waiting);
        }
    }
}

/// The connection that a session was given to has ended: the session is where it was before, and
/// its client may still be there.
void replica::on_declined(server_id from, const revalidate_answer& what) {
    if (what.is_valid || what.in != core_->current_epoch()) {
        return;
    }
    const std::optional<session_place> owner =
        directory_.give_back(what.session, {from, what.connection});
    connection* const back = owner && owner->server == settings_.self
                                 ? clients_.find(connection_id{owner->connection})
                                 : nullptr;
    if (back != nullptr) {
        back->is_left_behind = false;
    }
}

/// Reports all sessions again: earlier reports went to another leader, or were lost with the link.
void replica::touch_all_sessions() {
    const auto is_established = [](const connection& each) {
        return each.phase == connection_phase::established && !each.is_local;
    };
    for (const connection_id id : clients_.ids_that(is_established)) {
        note_activity(*clients_.find(id));
    }
    touches_.hurry(); // at once: their time may be nearly over
}

/// Asks the present leader about sessions again: it must know where they are, and answers of an
/// earlier leader do not count.
void replica::ask_again_about_sessions() {
    const auto waits = [](const connection& each) {
        return each.phase == connection_phase::revalidating;
    };
    for (const connection_id id : clients_.ids_that(waits)) {
        connection* const at = clients_.find(id);
        is_following() ? ask_leader_about_session(*at) : clients_.close_after_output(*at);
    }
}

} // namespace conclave::replica
