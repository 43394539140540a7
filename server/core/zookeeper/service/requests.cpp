/// Requests of established connections: carried out at once, or in their turn.
#include "server/core/replica/containment.hpp"
#include "server/core/zookeeper/service/audit.hpp"
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/service.hpp"

#include <algorithm>
#include <utility>

#include "conclave/assert.hpp"

namespace conclave::zookeeper {

void service::on_request(connection& from, bytes_view frame) {
    if (frame.size() < header_size) {
        return clients_.close_after_output(from);
    }
    request_header header;
    jute::reader in{frame};
    in(header);
    spend(from, 1 + frame.size() / rows::bytes_per_step, header.type, in.rest());
    ++from.unsampled_count;
    // A login is no sign of life (9.2).
    if (from.phase == connection_phase::established && !is_authentication(header.type)) {
        note_activity(from);
    }
    if ((budgets_.empty() && !from.is_delayed) || !try_delay(from, header, frame)) {
        take_request(from, header, frame);
    }
}

void service::take_request(connection& from, const request_header& header, bytes_view frame) {
    const bytes_view body = frame.substr(header_size);
    const bool has_session = from.phase == connection_phase::established;
    const turn at{frame_arrived_, between(frame_arrived_, now_.monotonic), false};
    if (header.type == opcode::auth && has_session) {
        return authenticate(from, header, body, at);
    }
    // A write that will be refused waits for its turn too: its reply must not show an earlier state
    // than the replies before it.
    const bool may_join_writes = !from.waiting.empty() && is_write(header.type) &&
                                 !refuses_write(header.type, body) &&
                                 !from.waiting.holds_back_writes() && !from.is_held_back &&
                                 is_whole_write(header.type, body);
    const bool must_wait = !has_session || (!from.waiting.empty() && !may_join_writes);
    // Other entries wait for the earlier reads of their connection; a change of members cannot.
    const bool may_overtake = header.type == opcode::reconfig && from.waiting.deferred_count() != 0;
    if (must_wait || may_overtake) {
        return defer(from, header, frame, at);
    }
    if (!may_read_now(header.type, body)) {
        defer(from, header, frame, at);
        return await_turn(from);
    }
    perform(from, header, body, at);
}

void service::defer(connection& of, const request_header& header, bytes_view frame, turn at) {
    const bool is_long = may_run_long(
        nodes(), header.type, frame.substr(header_size), turns_.limits().connection_steps
    );
    using state = waiting_request::state;
    enqueue(of, {state::deferred, header, at.arrived, bytes{frame}, 0, at.decoding, is_long}, at);
}

void service::perform(connection& from, const request_header& header, bytes_view body, turn at) {
    const request_access access = info_of(header.type).access;
    observations_.note_request(header.type, body, access == request_access::write);
    if (header.type == opcode::auth) {
        authenticate(from, header, body, at);
    } else if (header.type == opcode::sasl) {
        submit_token(from, header, body, at);
    } else if (!satisfies_enforced_authentication(from)) {
        answer(from, header, at, {header.id, zxid{}, errc::session_closed_require_auth});
        clients_.close_after_output(from);
    } else if (access == request_access::read) {
        answer_read(from, header, body, at);
    } else if (from.is_local) {
        refuse_to_write(from, header, at);
    } else if (access == request_access::write) {
        submit_write(from, header, body, at);
    } else if (header.type == opcode::sync) {
        submit_sync(from, header, body, at);
    } else {
        answer(from, header, at, {header.id, zxid{-1}, errc::unimplemented});
        clients_.close_after_output(from);
    }
}

/// Precondition: nothing of this connection waits before the request, so the reply goes straight to
/// the outbox.
void service::answer_read(
    connection& from, const request_header& header, bytes_view body, turn at
) {
    std::unique_ptr<long_read> read = begin_long_read(header.type, body);
    if (read == nullptr || work_on(from, *read, header.type, body)) {
        return reply_to_read(from, header, body, at, read.get());
    }
    bytes frame;
    jute::writer{frame}(header);
    frame += body;
    using state = waiting_request::state;
    enqueue(from, {state::running, header, at.arrived, std::move(frame), 0, at.decoding, true}, at);
    long_reads_.emplace(from.id, std::move(read));
    await_turn(from);
}

read_context service::context_for(const connection& reader) {
    return {
        state_.nodes(),
        watches_,
        settings_.preparation.access,
        settings_.limits.multi_read_size_max,
        budgets_,
        now_.monotonic,
        changed_at_,
        holder_ == reader.id};
}

/// `found`: null unless it is a long read, whose work is done.
void service::reply_to_read(
    connection& from, const request_header& header, bytes_view body, turn at, long_read* found
) {
    const xid answered_as = header.type == opcode::ping ? ping_xid : header.id;
    bytes& out = from.outbox;
    const std::size_t start = out.size();
    const read_context context = context_for(from);
    reading read{context, from, out};
    errc outcome = errc::ok;
    const bool has_run = contain("reading nodes", [&] {
        const jute::frame_scope frame{out};
        read.to(reply_header{answered_as, last_applied(), errc::ok});
        outcome = found != nullptr ? found->finish(read) : execute_read(read, header.type, body);
    });
    if (!has_run) { // the protocol has no error code for this that all clients know
        out.resize(start);
        return clients_.close_after_output(from);
    }
    if (outcome != errc::ok) {
        out.resize(start);
        append_reply(out, {answered_as, last_applied(), outcome});
    }
    const std::size_t size = out.size() - start;
    if (const std::size_t steps = read.acl_steps + size / rows::sent_bytes_per_step; steps != 0) {
        spend(from, steps, header.type, body);
    }
    if (!budgets_.empty() && header.type != opcode::multi_read) { // that one pays by operation
        budgets_.pay_answer(path_of_request(header.type, body), size, now_.monotonic);
    }
    note_reply(from, header, at.arrived, size);
    note_read(from, header, body, at);
}

void service::submit_write(
    connection& from, const request_header& header, bytes_view body, turn at
) {
    if (refuses_write(header.type, body)) {
        return answer(from, header, at, {header.id, last_applied(), errc::not_read_only});
    }
    const bool has_joined_writes = !at.is_first && !from.waiting.empty(); // so it is whole
    if (!has_joined_writes && !is_whole_write(header.type, body)) {
        return answer(from, header, at, {header.id, last_applied(), errc::marshalling_error});
    }
    const std::uint64_t sequence = submit(from, header.type, body, at);
    using state = waiting_request::state;
    enqueue(from, {state::in_flight, header, at.arrived, {}, sequence, at.decoding}, at);
    if (header.type == opcode::close_session) {
        clients_.close_when_answered(from); // later requests are dropped (10.3)
    }
}

bool service::refuses_write(opcode type, bytes_view body) const {
    return (host_.refuses_growth() && adds_data(type, body)) || !host_.has_room_for(body.size());
}

/// On its way to the leader, which may be this server. The outcome comes back in `complete`.
std::uint64_t service::submit(connection& from, opcode type, bytes_view body, turn at) {
    auto notes = std::make_unique<write_notes>();
    notes->arrived = at.arrived;
    notes->decoding = at.decoding;
    notes->is_resumption = at.is_resumption;
    // The many operations of a multi take longer than one value of their size.
    constexpr std::size_t size_per_write = 1024; // its own work takes as long as so many bytes
    notes->size = size_per_write + (type == opcode::multi ? 2 * body.size() : body.size());
    turns_.note_write(from.turn, body.size(), from.write_size, now_.monotonic);
    from.write_size += notes->size;
    if (server_.is_audited) {
        notes->audited = audit_of_request(type, body);
    }
    replica::own_write write;
    write.owner = this;
    write.client = from.id.value;
    write.notes = std::move(notes);
    write.request.session = from.session;
    write.request.connection = from.id.value;
    write.request.type = static_cast<std::int32_t>(type);
    write.request.who = from.who;
    return host_.submit(std::move(write), body);
}

/// The path is echoed; the barrier says when. Precondition: nothing of this connection waits before
/// the request.
void service::submit_sync(
    connection& from, const request_header& header, bytes_view body, turn at
) {
    jute::reader in{body};
    optional_path_request request;
    in(request);
    if (!in.ok()) {
        return answer(from, header, at, {header.id, last_applied(), errc::marshalling_error});
    }
    bytes echo;
    jute::writer{echo}(request.path);
    const std::uint64_t token = host_.request_barrier({this, from.id.value});
    using state = waiting_request::state;
    enqueue(from, {state::barrier, header, at.arrived, std::move(echo), token, at.decoding}, at);
}

/// The barrier is that of a question about a session, or of a sync of the connection `subject`.
void service::on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) {
    if (auto question = directory_.take_for_barrier(token)) {
        return answer_unknown_session(*question, is_confirmed);
    }
    connection* const from = clients_.find(connection_id{subject});
    if (from == nullptr) {
        return;
    }
    const waiting_request* request = from->waiting.find(token);
    CONCLAVE_ASSERT(request != nullptr);
    bytes reply;
    {
        const jute::frame_scope frame{reply};
        jute::writer{reply}(reply_header{request->header.id, last_applied(), errc::ok});
        reply += request->content;
    }
    answer_waiting(*from, token, std::move(reply));
}

void service::enqueue(connection& of, waiting_request request, turn at) {
    ++waiting_count_;
    if (at.is_first) {
        of.waiting.put_back(std::move(request));
    } else {
        of.waiting.push(std::move(request));
    }
}

/// A reply that is a header alone.
void service::answer(
    connection& to, const request_header& header, turn at, const reply_header& reply
) {
    bytes frame;
    append_reply(frame, reply);
    answer_in_turn(to, header, at, std::move(frame));
}

/// Replies at once, or after the earlier requests of the connection are answered.
void service::answer_in_turn(connection& to, const request_header& header, turn at, bytes reply) {
    if (at.is_first || to.waiting.empty()) {
        to.outbox += reply;
        return note_reply(to, header, at.arrived, reply.size());
    }
    using state = waiting_request::state;
    enqueue(to, {state::answered, header, at.arrived, std::move(reply), 0, at.decoding}, at);
}

void service::answer_waiting(connection& to, std::uint64_t sequence, bytes reply) {
    to.waiting.answer(sequence, std::move(reply));
    drain(to);
}

/// Sends every answer whose turn has come and carries out requests that waited for their turn,
/// until enough replies are in the outbox: a request of forty bytes may ask for a megabyte.
void service::drain(connection& of) {
    using state = waiting_request::state;
    while (!of.waiting.empty() && !of.close_after_output) {
        const state front = of.waiting.front().is;
        if (front != state::answered && front != state::deferred) {
            return;
        }
        // A write that is under way must not be applied before what was asked ahead of it.
        const bool may_wait = of.waiting.size() == of.waiting.deferred_count();
        if (front == state::deferred && !may_wait &&
            of.outbox.size() >= settings_.limits.replies_ahead_of_write_max) {
            return clients_.close_after_output(of);
        }
        if (front == state::deferred && may_wait &&
            of.outbox.size() + of.unconfirmed_size >= settings_.limits.replies_at_once_max) {
            of.is_held_back = true;
            clients_.mark_output(of);
        }
        if (front == state::deferred && of.is_held_back) {
            return;
        }
        if (front == state::deferred && is_write(of.waiting.front().header.type) &&
            host_.lacks_log_room()) {
            stalled_.push_back(of.id);
            return;
        }
        if (const waiting_request& next = of.waiting.front();
            front == state::deferred &&
            (allowance_of(of) == 0 ||
             !may_read_now(next.header.type, bytes_view{next.content}.substr(header_size)))) {
            return await_turn(of);
        }
        const waiting_request request = of.waiting.pop();
        --waiting_count_;
        if (front == state::answered) {
            of.outbox += request.content;
            note_reply(of, request.header, request.arrived, request.content.size());
        } else {
            const bytes_view body = bytes_view{request.content}.substr(header_size);
            spend(of, 1, request.header.type, body);
            const bool was_ending = of.close_when_answered;
            perform(of, request.header, body, {request.arrived, request.decoding, true});
            if (of.close_when_answered && !was_ending) {
                // A failed login, or the end of the session: later requests are dropped.
                drop_waiting(of, request.header.type == opcode::close_session ? 1 : 0);
            }
        }
    }
    if (of.close_when_answered && of.waiting.empty()) {
        clients_.close_after_output(of);
    }
}

/// All but the first `kept`.
void service::drop_waiting(connection& of, std::size_t kept) {
    const std::size_t count_before = of.waiting.size();
    of.waiting.keep_first(kept);
    waiting_count_ -= static_cast<std::int64_t>(count_before - of.waiting.size());
}

void service::go_on(connection_id with, instant now) {
    host_.begin_input(now);
    connection* const held = clients_.find(with);
    if (held != nullptr && std::exchange(held->is_held_back, false)) {
        held->unconfirmed_size = 0;
        drain(*held);
        host_.end_input();
    }
}

} // namespace conclave::zookeeper
