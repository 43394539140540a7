/// Requests of established connections: carried out at once, or in their turn.
#include "server/core/replica/containment.hpp"
#include "server/core/zookeeper/service/audit.hpp"
#include "server/core/zookeeper/service/budget_delays.hpp"
#include "server/core/zookeeper/service/limit_reading.hpp"
#include "server/core/zookeeper/service/logins.hpp"
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"
#include "server/core/zookeeper/service/statistics.hpp"
#include "server/core/zookeeper/service/watch_events.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "conclave/assert.hpp"

namespace conclave::zookeeper {

namespace {

/// The paths of a write count when it is prepared.
std::size_t steps_of_request(opcode type, bytes_view body) {
    return 1 + body.size() / (is_write(type) ? rows::bytes_per_step : rows::path_bytes_per_step);
}

/// Unlike `find`, this takes no longer for a text with many slashes.
bool names_quota(bytes_view body) {
    return ::memmem(body.data(), body.size(), tree::quota_path.data(), tree::quota_path.size()) !=
           nullptr;
}

} // namespace

void request_flow::on_request(connection& from, bytes_view frame, time_point arrived) {
    if (frame.size() < header_size) {
        return clients_.close_after_output(from);
    }
    request_header header;
    jute::reader in{frame};
    in(header);
    spend(from, steps_of_request(header.type, in.rest()), header.type, in.rest());
    ++from.account.unsampled_count;
    // A login is no sign of life (9.2).
    if (from.phase == connection_phase::established && !is_authentication(header.type)) {
        keeper_.note_activity(from);
    }
    if ((delays_.budgets().empty() && !from.is_delayed) ||
        !delays_.try_delay(from, header, frame, arrived)) {
        take_request(from, header, frame, arrived);
    }
}

void request_flow::take_request(
    connection& from, const request_header& header, bytes_view frame, time_point arrived
) {
    const bytes_view body = frame.substr(header_size);
    const bool has_session = from.phase == connection_phase::established;
    const turn at{arrived, between(arrived, now_.monotonic), false};
    if (header.type == opcode::auth && has_session) {
        return logins_.authenticate(from, header, body, at);
    }
    // A write that will be refused waits for its turn too: its reply must not show an earlier state
    // than the replies before it.
    const bool may_join_writes = !from.waiting.empty() && is_write(header.type) &&
                                 admit_write(header.type, body) == replica::verdict::accept &&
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
        return turns_.await_turn(from.account);
    }
    perform(from, header, body, at);
}

void request_flow::defer(connection& of, const request_header& header, bytes_view frame, turn at) {
    const bool is_long = may_run_long(
        nodes(), header.type, frame.substr(header_size), turns_.limits().connection_steps
    );
    using state = waiting_request::state;
    enqueue(of, {state::deferred, header, at.arrived, bytes{frame}, 0, at.decoding, is_long}, at);
}

void request_flow::perform(
    connection& from, const request_header& header, bytes_view body, turn at
) {
    const request_access access = info_of(header.type).access;
    statistics_.observed().note_request(header.type, body, access == request_access::write);
    if (header.type == opcode::auth) {
        logins_.authenticate(from, header, body, at);
    } else if (header.type == opcode::sasl) {
        logins_.submit_token(from, header, body, at);
    } else if (!logins_.satisfies_enforced_authentication(from)) {
        answer(from, header, at, {header.id, zxid{}, errc::session_closed_require_auth});
        clients_.close_after_output(from);
    } else if (access == request_access::read) {
        answer_read(from, header, body, at);
    } else if (from.is_local) {
        keeper_.refuse_to_write(from, header, at);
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
void request_flow::answer_read(
    connection& from, const request_header& header, bytes_view body, turn at
) {
    std::unique_ptr<long_read> read = begin_long_read(header.type, body);
    if (read == nullptr ||
        (!turns_.is_memory_exhausted() && work_on(from, *read, header.type, body))) {
        return reply_to_read(from, header, body, at, read.get());
    }
    bytes frame;
    jute::writer{frame}(header);
    frame += body;
    using state = waiting_request::state;
    enqueue(from, {state::running, header, at.arrived, std::move(frame), 0, at.decoding, true}, at);
    turns_.resize_read(from.account, from.account.read_size, read->size() + 2 * body.size());
    long_reads_.emplace(from.id, std::move(read));
    turns_.await_turn(from.account);
}

read_context request_flow::context_for(connection& reader) {
    return {
        state_.nodes(),
        listings_,
        events_.watches(),
        settings_.preparation.access,
        settings_.limits.multi_read_size_max,
        delays_.budgets(),
        reader.account.unpaid_size,
        now_.monotonic,
        changed_at_,
        holder_ == reader.id};
}

/// `found`: null unless it is a long read, whose work is done.
void request_flow::reply_to_read(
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
        read.to(reply_header{answered_as, newest_zxid(), errc::ok});
        outcome = found != nullptr                    ? found->finish(read)
                  : header.type == opcode::get_limits ? get_limits(read, body, settings_, host_)
                                                      : execute_read(read, header.type, body);
    });
    if (!has_run) { // the protocol has no error code for this that all clients know
        out.resize(start);
        return clients_.close_after_output(from);
    }
    if (outcome == errc::connection_loss) {
        out.resize(start);
        complain<log_level::warning>(
            "connection closed peer={} session=0x{:x} reason=\"a multiRead asks for more than {} "
            "bytes, or for too many nodes\": read fewer nodes at once",
            text_of(from.peer),
            from.session.value,
            context.multi_read_size_max
        );
        return clients_.close_after_output(from);
    }
    if (outcome != errc::ok) {
        out.resize(start);
        append_reply(out, {answered_as, newest_zxid(), outcome});
    }
    const std::size_t size = out.size() - start;
    if (const std::size_t steps = read.node_steps + size / rows::sent_bytes_per_step; steps != 0) {
        spend(from, steps, header.type, body);
    }
    // A multiRead pays by operation.
    if (!delays_.budgets().empty() && header.type != opcode::multi_read &&
        read.reaches(path_of_request(header.type, body), access::reach::reading)) {
        delays_.budgets().pay_answer(
            path_of_request(header.type, body), size, now_.monotonic, from.account.unpaid_size
        );
    }
    statistics_.note_reply(from, header, at.arrived, size);
    statistics_.note_read(from, header, body, at, size);
}

void request_flow::submit_write(
    connection& from, const request_header& header, bytes_view body, turn at
) {
    const replica::verdict found = admit_write(header.type, body);
    if (found == replica::verdict::redirect) { // an error would be final, and keep the client here
        return clients_.close_after_output(from);
    }
    if (found == replica::verdict::refuse) {
        return answer(from, header, at, {header.id, newest_zxid(), errc::not_read_only});
    }
    const bool has_joined_writes = !at.is_first && !from.waiting.empty(); // so it is whole
    if (!has_joined_writes && !is_whole_write(header.type, body)) {
        return answer(from, header, at, {header.id, newest_zxid(), errc::marshalling_error});
    }
    const std::uint64_t sequence = submit(from, header.type, body, at);
    using state = waiting_request::state;
    enqueue(from, {state::in_flight, header, at.arrived, {}, sequence, at.decoding}, at);
    if (header.type == opcode::close_session) {
        clients_.close_when_answered(from); // later requests are dropped (10.3)
    }
}

/// Only a full disk makes it worth while to look into the request.
replica::verdict request_flow::admit_write(opcode type, bytes_view body) const {
    const replica::verdict found = host_.room().admit(replica::work::growth, body.size());
    return found == replica::verdict::accept || adds_data(type, body)
               ? found
               : host_.room().admit(replica::work::cleanup, body.size());
}

/// On its way to the leader, which may be this server. The outcome comes back in `complete`.
std::uint64_t request_flow::submit(connection& from, opcode type, bytes_view body, turn at) {
    auto notes = std::make_unique<write_notes>();
    notes->arrived = at.arrived;
    notes->decoding = at.decoding;
    notes->is_resumption = at.is_resumption;
    // The many operations of a multi take longer than one value of their size.
    constexpr std::size_t size_per_write = 1024; // its own work takes as long as so many bytes
    notes->size = size_per_write + (type == opcode::multi ? 2 * body.size() : body.size());
    if (type != opcode::set_data && names_quota(body)) {
        notes->size += turns_.size_of_unknown_cost(); // it may count a subtree
    }
    turns_.note_write(from.account, body.size(), now_.monotonic);
    from.account.write_size += notes->size;
    if (server_.is_audited) {
        notes->audited = audit_of_request(type, body);
    }
    replica::own_write write;
    write.owner = &service_;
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
void request_flow::submit_sync(
    connection& from, const request_header& header, bytes_view body, turn at
) {
    jute::reader in{body};
    optional_path_request request;
    in(request);
    if (!in.ok()) {
        return answer(from, header, at, {header.id, newest_zxid(), errc::marshalling_error});
    }
    bytes echo;
    jute::writer{echo}(request.path);
    const std::uint64_t token = host_.request_barrier({&service_, from.id.value});
    using state = waiting_request::state;
    enqueue(from, {state::barrier, header, at.arrived, std::move(echo), token, at.decoding}, at);
}

void request_flow::answer_sync(std::uint64_t token, connection_id of) {
    connection* const from = clients_.find(of);
    if (from == nullptr) {
        return;
    }
    const waiting_request* request = from->waiting.find(token);
    CONCLAVE_ASSERT(request != nullptr);
    bytes reply;
    {
        const jute::frame_scope frame{reply};
        jute::writer{reply}(reply_header{request->header.id, newest_zxid(), errc::ok});
        reply += request->content;
    }
    answer_waiting(*from, token, std::move(reply));
}

void request_flow::enqueue(connection& of, waiting_request request, turn at) {
    ++waiting_count_;
    waiting_size_ += request.content.size();
    if (at.is_first) {
        of.waiting.put_back(std::move(request));
    } else {
        of.waiting.push(std::move(request));
    }
}

waiting_request request_flow::pop(connection& of) {
    --waiting_count_;
    waiting_size_ -= of.waiting.front().content.size();
    return of.waiting.pop();
}

/// A reply that is a header alone.
void request_flow::answer(
    connection& to, const request_header& header, turn at, const reply_header& reply
) {
    bytes frame;
    append_reply(frame, reply);
    answer_in_turn(to, header, at, std::move(frame));
}

/// Replies at once, or after the earlier requests of the connection are answered.
void request_flow::answer_in_turn(
    connection& to, const request_header& header, turn at, bytes reply
) {
    if (at.is_first || to.waiting.empty()) {
        to.outbox += reply;
        return statistics_.note_reply(to, header, at.arrived, reply.size());
    }
    using state = waiting_request::state;
    enqueue(to, {state::answered, header, at.arrived, std::move(reply), 0, at.decoding}, at);
}

void request_flow::answer_waiting(connection& to, std::uint64_t sequence, bytes reply) {
    waiting_size_ -= to.waiting.content_size();
    to.waiting.answer(sequence, std::move(reply));
    waiting_size_ += to.waiting.content_size();
    drain(to);
}

/// False if the first request, which is deferred, must wait longer. A request of forty bytes may
/// ask for a megabyte, so it also waits while enough replies are in the outbox.
bool request_flow::may_perform_first(connection& of) {
    // A write that is under way must not be applied before what was asked ahead of it.
    const bool may_wait = of.waiting.size() == of.waiting.deferred_count();
    if (!may_wait && of.outbox.size() >= settings_.limits.replies_ahead_of_write_max) {
        complain<log_level::warning>(
            "connection closed peer={} session=0x{:x} reason=\"its reads between two writes ask "
            "for more than {} bytes\": await large reads before the next write",
            text_of(of.peer),
            of.session.value,
            settings_.limits.replies_ahead_of_write_max
        );
        clients_.close_after_output(of);
        return false;
    }
    if (may_wait &&
        of.outbox.size() + of.unconfirmed_size >= settings_.limits.replies_at_once_max) {
        of.is_held_back = true;
        clients_.mark_output(of);
    }
    if (of.is_held_back) {
        return false;
    }
    const waiting_request& next = of.waiting.front();
    if (is_write(next.header.type) && !host_.room().accepts(replica::work::queued_write)) {
        stalled_.push_back(of.id);
        return false;
    }
    if (allowance_of(of) == 0 ||
        !may_read_now(next.header.type, bytes_view{next.content}.substr(header_size))) {
        turns_.await_turn(of.account);
        return false;
    }
    return true;
}

/// Sends every answer whose turn has come, and carries out requests that waited for their turn.
void request_flow::drain(connection& of) {
    using state = waiting_request::state;
    while (!of.waiting.empty() && !of.close_after_output && !of.awaits_session()) {
        const state front = of.waiting.front().is;
        if (front != state::answered && (front != state::deferred || !may_perform_first(of))) {
            return;
        }
        const waiting_request request = pop(of);
        if (front == state::answered) {
            of.outbox += request.content;
            statistics_.note_reply(of, request.header, request.arrived, request.content.size());
            continue;
        }
        const bytes_view body = bytes_view{request.content}.substr(header_size);
        spend(of, steps_of_request(request.header.type, body), request.header.type, body);
        const bool was_ending = of.close_when_answered;
        perform(of, request.header, body, {request.arrived, request.decoding, true});
        if (of.close_when_answered && !was_ending) {
            // A failed login, or the end of the session: later requests are dropped.
            drop_waiting(of, request.header.type == opcode::close_session ? 1 : 0);
        }
    }
    if (of.close_when_answered && of.waiting.empty()) {
        clients_.close_after_output(of);
    }
}

/// All but the first `kept`.
void request_flow::drop_waiting(connection& of, std::size_t kept) {
    const std::size_t count_before = of.waiting.size();
    waiting_size_ -= of.waiting.content_size();
    of.waiting.keep_first(kept);
    waiting_size_ += of.waiting.content_size();
    waiting_count_ -= static_cast<std::int64_t>(count_before - of.waiting.size());
}

void request_flow::go_on(connection_id with, instant now) {
    host_.begin_input(now);
    connection* const held = clients_.find(with);
    if (held != nullptr && (held->is_held_back || held->awaits_room)) {
        held->unconfirmed_size = 0;
        if (std::exchange(held->awaits_room, false)) {
            turns_.await_turn(held->account);
        }
        held->is_held_back = false;
        drain(*held);
    }
}

/// Continues with the connections whose next write had to wait for room in the log.
void request_flow::continue_stalled() {
    for (const connection_id id : std::exchange(stalled_, {})) {
        if (connection* waiting = clients_.find(id)) {
            drain(*waiting);
        }
    }
}

void request_flow::complete(const replica::own_write& request, const unfinished_entry& applied) {
    const write_notes& notes = notes_of(request);
    const write_result& outcome = applied.progress.outcome;
    const zxid at = applied.at;
    const connection_id client{request.client};
    connection* from = clients_.find(client);
    if (from == nullptr || from->close_after_output) {
        counters_.replies_without_receiver += client != connection_id{} ? 1 : 0;
        return;
    }
    from->account.write_size -= notes.size;
    turns_.charge(from->account, 2 * applied.step_count); // preparing has cost about as much
    from->account.unsampled_count += std::max<std::size_t>(outcome.changes.size(), 1) - 1;
    if (from->phase == connection_phase::opening) {
        if (outcome.error != errc::ok) {
            return clients_.close_after_output(*from); // its next attempt draws another id
        }
        keeper_.establish(*from, applied.what.session, at);
        return drain(*from);
    }
    if (outcome.error == errc::session_moved) {
        return clients_.close_after_output(*from); // the client has gone to another server long ago
    }
    const waiting_request* waiting = from->waiting.find(request.request.sequence);
    if (waiting == nullptr) {
        return;
    }
    if (notes.is_resumption) {
        return keeper_.end_wait_for_earlier_writes(*from);
    }
    if (waiting != &from->waiting.front()) {
        bytes reply;
        append_write_reply(reply, waiting->header, applied.operations, outcome, at);
        return answer_waiting(*from, request.request.sequence, std::move(reply));
    }
    // Its turn has come: no need for a copy.
    const waiting_request answered = pop(*from);
    const std::size_t size_before = from->outbox.size();
    append_write_reply(from->outbox, answered.header, applied.operations, outcome, at);
    statistics_.note_reply(
        *from, answered.header, answered.arrived, from->outbox.size() - size_before
    );
    drain(*from);
}

/// The reply shows the node as it is now.
void request_flow::on_members_changed(replica::own_write& own) {
    statistics_.audit(own, {});
    connection* from = clients_.find(connection_id{own.client});
    const waiting_request* waiting = from == nullptr || from->close_after_output
                                         ? nullptr
                                         : from->waiting.find(own.request.sequence);
    if (waiting == nullptr) {
        ++counters_.replies_without_receiver;
        return;
    }
    from->account.write_size -= notes_of(own).size;
    const std::optional<tree::node_view> node = state_.nodes().find(tree::config_path);
    CONCLAVE_ASSERT(node);
    bytes reply;
    {
        const jute::frame_scope frame{reply};
        jute::writer to{reply};
        to(reply_header{waiting->header.id, newest_zxid(), errc::ok});
        to(node->data, node->to_stat());
    }
    answer_waiting(*from, own.request.sequence, std::move(reply));
}

/// Only reads wait before an accepted write. Nothing after the last one has had an effect.
void request_flow::close_after_accepted_writes(connection& which) {
    const std::size_t kept = which.waiting.count_up_to_last_write();
    if (kept == 0) {
        return clients_.close_after_output(which);
    }
    drop_waiting(which, kept);
    clients_.close_when_answered(which);
}

} // namespace conclave::zookeeper
