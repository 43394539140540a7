/// Sessions that move between servers, and signs of life that followers report to the leader (zab
/// 4.4).
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"

#include <algorithm>
#include <utility>

namespace conclave::zookeeper {

namespace {

/// This request is first in the queue of a resumed session until the writes of its earlier
/// connections are decided. No client has sent it, so it gets no reply.
constexpr request_header resumption_header{xid{0}, opcode::create_session};

} // namespace

bool session_keeper::on_message(server_id from, bytes_view frame) {
    const auto message = replica::decode_message<session_message>(frame);
    if (!message) {
        return false;
    }
    if (const auto* touched = std::get_if<touch_message>(&*message)) {
        on_touched(from, *touched);
    } else if (const auto* asked = std::get_if<revalidate_message>(&*message)) {
        on_revalidate(from, *asked);
    } else if (const auto* ended = std::get_if<end_session_message>(&*message)) {
        static_cast<void>(host_.place().is_leading && end_session(ended->session, now_));
    } else if (host_.place().is_leading) {
        on_declined(from, std::get<revalidate_answer>(*message));
    } else {
        on_revalidated(std::get<revalidate_answer>(*message));
    }
    return true;
}

void session_keeper::note_activity(connection& at) {
    at.presumed_alive_since = {};
    if (at.is_local) {
        return local_sessions_.touch(at.session, now_.monotonic);
    }
    sessions_.touch(at.session, now_.monotonic);
    if (host_.place().is_following) {
        touches_.add(at);
    }
}

void session_keeper::report_touches() {
    if (!host_.place().is_following) {
        return;
    }
    const limit_settings& limits = settings_.limits;
    for (const touch_message& each : touches_.take_report(
             clients_, now_.monotonic, limits.touch_interval, limits.touch_count_max
         )) {
        send(host_.place().leader, each);
    }
}

/// A report from any server keeps the session alive. A new timeout counts only from the server
/// where the session lives.
void session_keeper::on_touched(server_id from, const touch_message& what) {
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

void session_keeper::on_revalidate(server_id from, const revalidate_message& what) {
    if (host_.place().leader != server_.self || what.in != host_.place().current) {
        return;
    }
    // A follower may serve before this server's own disk has the EpochStart.
    if (!host_.place().is_leading) {
        return directory_.await_serving({from, what});
    }
    const session::session_state* known = sessions_.find(what.session);
    if (known != nullptr ? known->closing : directory_.is_closing(what.session)) {
        return directory_.await_close({from, what});
    }
    if (known == nullptr && !directory_.is_opening(what.session)) {
        return confirm_unknown_session({from, what});
    }
    take_session(what.session, {from, what.connection}, what.timeout_ms);
    if (connection* const left = clients_.of_session(what.session); left != nullptr) {
        left->is_left_behind = true;
    }
    const zxid newest = host_.place().newest;
    send(from, revalidate_answer{what.in, what.session, what.connection, true, newest});
}

/// Nothing here knows the session. It has ended only if this server still leads, which a barrier
/// proves: under a newer leader it may have been opened.
void session_keeper::confirm_unknown_session(session_directory::question asked) {
    directory_.await_barrier(host_.request_barrier({&service_, 0, true}), std::move(asked));
}

/// A server that gets no answer asks the next leader.
void session_keeper::answer_unknown_session(
    const session_directory::question& asked, bool is_confirmed
) {
    const auto& [asker, what] = asked;
    if (!is_confirmed || !host_.place().is_leading || what.in != host_.place().current) {
        return;
    }
    if (asker != server_.self) {
        return send(asker, revalidate_answer{what.in, what.session, what.connection, false, {}});
    }
    connection* const from = clients_.find(connection_id{what.connection});
    if (from == nullptr || from->phase != connection_phase::revalidating) {
        return;
    }
    const session::session_state* const known = sessions_.find(what.session);
    if (known == nullptr && !directory_.is_opening(what.session)) {
        return refuse_session(*from);
    }
    if (known == nullptr || known->closing) {
        return clients_.close_after_output(*from); // not decided yet: it comes again
    }
    take_session(what.session, {server_.self, what.connection}, what.timeout_ms);
    begin_session(*from, host_.place().newest);
}

/// The leader's word on where a session lives now.
void session_keeper::take_session(session_id session, session_place by, std::int32_t timeout_ms) {
    directory_.move(session, by);
    ++counters_.sessions_revalidated;
    sessions_.renegotiate(session, std::chrono::milliseconds{timeout_ms}, now_.monotonic);
}

void session_keeper::on_revalidated(const revalidate_answer& what) {
    if (!host_.place().is_following || what.in != host_.place().current) {
        return; // of an earlier leader
    }
    connection* at = clients_.find(connection_id{what.connection});
    if (at == nullptr ||
        (at->phase == connection_phase::closing && clients_.of_session(what.session) != at)) {
        if (what.is_valid) { // its client has gone, perhaps to where the session was before
            send(
                host_.place().leader,
                revalidate_answer{what.in, what.session, what.connection, {}, {}}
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
void session_keeper::await_earlier_writes(connection& of) {
    using state = waiting_request::state;
    const turn first{now_.monotonic, {}, true, true};
    if (!host_.place().is_alone && host_.room().accepts(replica::work::cleanup)) {
        bytes no_operations;
        jute::writer{no_operations}(multi_header{-1, true, -1});
        const std::uint64_t sequence = requests_.submit(of, opcode::multi, no_operations, first);
        requests_.enqueue(
            of, {state::in_flight, resumption_header, first.arrived, {}, sequence, {}}, first
        );
    } else if (of.owned_since > last_applied()) {
        resumed_.emplace(of.owned_since, of.id);
        requests_.enqueue(of, {state::barrier, resumption_header, first.arrived, {}, 0, {}}, first);
    }
}

void session_keeper::end_wait_for_earlier_writes(connection& of) {
    static_cast<void>(requests_.pop(of)); // it has no reply
    requests_.drain(of);
}

/// The connection that a session was given to has ended: the session is where it was before, and
/// its client may still be there.
void session_keeper::on_declined(server_id from, const revalidate_answer& what) {
    if (what.is_valid || what.in != host_.place().current) {
        return;
    }
    const std::optional<session_place> owner =
        directory_.give_back(what.session, {from, what.connection});
    connection* const back = owner && owner->server == server_.self
                                 ? clients_.find(connection_id{owner->connection})
                                 : nullptr;
    if (back != nullptr) {
        back->is_left_behind = false;
    }
}

/// A server that keeps losing its leader, or is always overloaded, calls this again and again. That
/// must not keep the session of a dead client alive forever. A live client reconnects in time.
void session_keeper::presume_alive(connection& at) {
    const time_point since =
        at.presumed_alive_since == time_point{} ? now_.monotonic : at.presumed_alive_since;
    if (now_.monotonic - since > std::chrono::milliseconds{settings_.session_timeout_ms_max}) {
        return clients_.close_after_output(at);
    }
    note_activity(at);
    at.presumed_alive_since = since;
}

/// Reports all sessions again: earlier reports went to another leader, or were lost with the link.
void session_keeper::touch_all_sessions() {
    const auto is_established = [](const connection& each) {
        return each.phase == connection_phase::established && !each.is_local;
    };
    for (const connection_id id : clients_.ids_that(is_established)) {
        presume_alive(*clients_.find(id));
    }
    touches_.hurry(); // at once: their time may be nearly over
    report_touches(); // a starved server may lose its leader again before its next tick
}

/// Asks the present leader about sessions again: it must know where they are, an answer may
/// be lost, and those of an earlier leader do not count.
void session_keeper::ask_again_about_sessions() {
    const auto waits = [](const connection& each) {
        return each.phase == connection_phase::revalidating;
    };
    for (const connection_id id : clients_.ids_that(waits)) {
        connection* const at = clients_.find(id);
        host_.place().is_following ? ask_leader_about_session(*at)
                                   : clients_.close_after_output(*at);
    }
}

bool session_keeper::try_begin_opening(const replica::write_request& asked) {
    const session_id session = asked.request.session;
    return sessions_.find(session) == nullptr &&
           directory_.begin_opening(session, {asked.from.server, asked.request.connection});
}

bool session_keeper::is_at_its_place(const replica::write_request& asked) {
    return directory_.is_at(asked.request.session, {asked.from.server, asked.request.connection});
}

/// @return false if the barrier is not that of a question about a session
bool session_keeper::take_barrier(std::uint64_t token, bool is_confirmed) {
    const auto question = directory_.take_for_barrier(token);
    if (question) {
        answer_unknown_session(*question, is_confirmed);
    }
    return question.has_value();
}

errc session_keeper::check_session(const replica::write_request& asked) {
    const replica::forwarded_request& request = asked.request;
    // Its client may know that it is open before this server's own disk has it.
    const session::session_state* session = sessions_.find(request.session);
    const bool lives = session != nullptr ? !session->closing
                                          : directory_.is_opening(request.session) &&
                                                !directory_.is_closing(request.session);
    if (!lives) {
        return errc::session_expired;
    }
    // A client that has moved may still end its session where it was (zookeeper-protocol 2.4).
    if (is_at_its_place(asked)) {
        directory_.note_write(request.session);
        return errc::ok;
    }
    return type_of(request) == opcode::close_session ? errc::ok : errc::session_moved;
}

/// Updates what this server knows about sessions outside of the replicated state.
void session_keeper::follow_sessions(const action& what) {
    if (const auto* open = std::get_if<open_session>(&what)) {
        sessions_.open(open->id, std::chrono::milliseconds{open->timeout_ms}, now_.monotonic);
        if (directory_.is_closing(open->id)) {
            sessions_.mark_closing(open->id);
        }
        directory_.on_opened(open->id);
        ++counters_.sessions_opened;
    } else if (const auto* close = std::get_if<close_session>(&what)) {
        sessions_.close(close->id);
        for (const auto& [asker, what_of] : directory_.on_closed(close->id)) {
            send(
                asker, revalidate_answer{what_of.in, what_of.session, what_of.connection, false, {}}
            );
        }
    }
}

/// Another server did something for a session that is bound here, after it was given to this one:
/// its client is there now. What this server still holds of it must not be asked for again under
/// the next leader, who does not know where the session was.
void session_keeper::leave_moved_session(const transaction& what, zxid at) {
    const auto* const failed = std::get_if<failure>(&what.what);
    if (failed != nullptr && failed->error == errc::session_moved) {
        return; // the other one is late
    }
    connection* here = clients_.of_session(what.session);
    if (here != nullptr && at > here->owned_since) {
        // After a resumption alone, the old connection may still read, as in ZooKeeper.
        const auto* const changes = std::get_if<tree_changes>(&what.what);
        here->is_left_behind = true;
        if (changes == nullptr || !changes->changes.empty()) {
            clients_.close_after_output(*here);
        }
    }
}

/// Releases the resumed sessions whose earlier writes are applied by now.
void session_keeper::resume_awaited_writes() {
    while (!resumed_.empty() && resumed_.begin()->first <= last_applied()) {
        if (connection* const waiting =
                clients_.find(resumed_.extract(resumed_.begin()).mapped())) {
            end_wait_for_earlier_writes(*waiting);
        }
    }
}

} // namespace conclave::zookeeper
