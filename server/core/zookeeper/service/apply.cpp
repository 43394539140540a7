/// Committed entries become state, events and replies, in that order.
#include "server/core/zookeeper/service/service.hpp"

#include <conclave/log_line.hpp>

#include <utility>

namespace conclave::zookeeper {

namespace {

transaction decode_or_stop(const zab::entry& committed) {
    std::optional<transaction> what = entries::decode_transaction(committed.body);
    if (!what) {
        replica::diverged(committed.at, "it cannot be decoded");
    }
    return *std::move(what);
}

/// Takes the transaction of a write that another server prepared from the entry.
void take_decision(const replica::own_write& request, transaction decided) {
    write_notes& notes = notes_of(request);
    notes.what = std::move(decided);
    const auto* changes = std::get_if<tree_changes>(&notes.what.what);
    if (type_of(request.request) == opcode::multi && changes != nullptr) {
        notes.operations = multi_result_types(request.request.body, *changes);
    }
}

} // namespace

bool service::takes(const zab::entry& committed) const {
    return !entries::is_of_etcd(committed.body);
}

void service::apply(const zab::entry& committed, replica::own_write* own) {
    set_time_of_nodes();
    if (own != nullptr) {
        const time_point begun = server_.stopwatch_time(now_);
        if (!own->is_prepared) {
            take_decision(*own, decode_or_stop(committed));
        }
        const write_result outcome = carry_out(committed, notes_of(*own).what);
        audit(*own, outcome);
        complete(*own, outcome, committed.at);
        return note_applied(*own, begun, committed.at);
    }
    const transaction what = decode_or_stop(committed);
    leave_moved_session(what, committed.at);
    static_cast<void>(carry_out(committed, what));
    if (const auto* close = std::get_if<close_session>(&what.what); close != nullptr) {
        close_connection_of(close->id, {});
    }
}

void service::set_time_of_nodes() {
    if (const replica::ensemble_place place = host_.place(); place.has_started) {
        state_.set_time(steady_wall_ms(), place.is_serving());
    }
}

/// Releases the resumed sessions whose earlier writes are applied by now.
void service::on_applied() {
    while (!resumed_.empty() && resumed_.begin()->first <= last_applied()) {
        if (connection* const waiting =
                clients_.find(resumed_.extract(resumed_.begin()).mapped())) {
            end_wait_for_earlier_writes(*waiting);
        }
    }
}

write_result service::carry_out(const zab::entry& committed, const transaction& what) {
    note_session_end(what, committed.at);
    result<write_result, misfit> applied = state_.apply(committed, what, *this);
    const write_result outcome =
        applied ? *std::move(applied) : tolerate(applied.error(), committed.at);
    follow_sessions(what.what);
    preparation_.on_applied(committed.at);
    return outcome;
}

/// Updates what this server knows about sessions outside of the replicated state.
void service::follow_sessions(const action& what) {
    if (const auto* open = std::get_if<open_session>(&what)) {
        sessions_.open(open->id, std::chrono::milliseconds{open->timeout_ms}, now_.monotonic);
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
void service::leave_moved_session(const transaction& what, zxid at) {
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

/// The leader found valid what is not valid here: one of the two servers has diverged. All others
/// skip the change too, and the next comparison of digests shows which server is wrong (zab 6.7). A
/// standalone server has no other to compare itself with, so it stops.
write_result service::tolerate(const misfit& found, zxid at) const {
    if (server_.ensemble.members.size() == 1) {
        replica::diverged(at, found.reason);
    }
    log(log_level::error,
        "the transaction at zxid 0x{:x} does not fit the state: {}. This server or the one that "
        "prepared the transaction has diverged; the next comparison of digests shows which one",
        at.value,
        found.reason);
    return {found.refused_with, {}, {}};
}

void service::complete(const replica::own_write& request, const write_result& outcome, zxid at) {
    const write_notes& notes = notes_of(request);
    const connection_id client{request.client};
    if (const auto* close = std::get_if<close_session>(&notes.what.what)) {
        close_connection_of(close->id, client);
    }
    connection* from = clients_.find(client);
    if (from == nullptr || from->close_after_output) {
        counters_.replies_without_receiver += client != connection_id{} ? 1 : 0;
        return;
    }
    if (from->phase == connection_phase::opening) {
        if (outcome.error != errc::ok) {
            return clients_.close_after_output(*from); // its next attempt draws another id
        }
        establish(*from, notes.what.session, at);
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
        return end_wait_for_earlier_writes(*from);
    }
    if (waiting != &from->waiting.front()) {
        bytes reply;
        append_write_reply(reply, waiting->header, notes.operations, outcome, at);
        return answer_waiting(*from, request.request.sequence, std::move(reply));
    }
    // Its turn has come: no need for a copy.
    const waiting_request answered = from->waiting.pop();
    --waiting_count_;
    const std::size_t size_before = from->outbox.size();
    append_write_reply(from->outbox, answered.header, notes.operations, outcome, at);
    note_reply(*from, answered.header, answered.arrived, from->outbox.size() - size_before);
    drain(*from);
}

/// Expired, or closed from another connection.
void service::close_connection_of(session_id closed, connection_id except) {
    connection* owner = clients_.of_session(closed);
    if (owner != nullptr && owner->id != except) {
        clients_.close_after_output(*owner);
    }
}

/// Sends a watch event to clients with READ permission. A one-shot watch is consumed in any case
/// (zookeeper-protocol 8.7).
void service::on_event(event_type type, bytes_view path, bytes_view acl) {
    watches_.trigger(type, path, [&](session::watcher_id watcher) {
        connection* to = clients_.find(watcher);
        if (to == nullptr || to->close_after_output ||
            !tree::is_allowed(acl, permission::read, to->who, settings_.preparation.access)) {
            return;
        }
        const std::size_t size_before = to->outbox.size();
        append_watch_event(to->outbox, last_applied(), type, path);
        counters_.watch_bytes += static_cast<std::int64_t>(to->outbox.size() - size_before);
        ++counters_.packets_sent;
        ++counters_.watch_events[static_cast<std::size_t>(type)];
        ++to->statistics.sent;
        clients_.mark_output(*to);
    });
}

} // namespace conclave::zookeeper
