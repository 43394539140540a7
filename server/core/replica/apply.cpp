/// Committed entries become state, events and replies, in that order.
#include "server/core/etcd/service/order_request.hpp"
#include "server/core/replica/replica.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "conclave/assert.hpp"
#include "conclave/log_line.hpp"

namespace conclave::replica {

namespace {

[[noreturn]] void diverged(zxid at, std::string_view what) {
    throw std::runtime_error{fmt::format(
        "the transaction at zxid 0x{:x} does not fit the state: {}. The data directory is damaged, "
        "or "
        "was changed by another program: restore it from a backup",
        at.value,
        what
    )};
}

} // namespace

transaction replica::decode_or_stop(const zab::entry& committed) {
    std::optional<transaction> what = decode_transaction(committed.body);
    if (!what) {
        diverged(committed.at, "it cannot be decoded");
    }
    return *std::move(what);
}

void replica::apply(const zab::entry& committed) {
    CONCLAVE_ASSERT(committed.at > last_applied());
    checkpoints_.count_transaction();
    if (core_ != nullptr) {
        state_.set_time(steady_wall_ms(), is_serving());
    }
    if (committed.kind == zab::entry_kind::application) {
        apply_transaction(committed);
        ++counters_.commits;
    } else {
        const zxid known = members_in_force().configured;
        if (const auto applied = state_.apply(committed, *this); !applied) {
            diverged(committed.at, applied.error().reason);
        }
        on_members_applied(committed, known);
    }
    note_digest();
    if (core_ != nullptr) {
        core_->applied(committed.at);
        complete_syncs();
        release_resumed_sessions();
        calls_.on_applied(now_.monotonic);
    }
}

void replica::apply_transaction(const zab::entry& committed) {
    if (is_own(committed)) {
        const time_point begun = stopwatch_time();
        own_write request = writes_.take_committed(committed.from.sequence);
        if (is_order(request.request.type)) {
            return complete_order(request, committed);
        }
        if (!request.is_prepared) {
            take_decision(request, decode_or_stop(committed));
        }
        const write_result outcome = carry_out(committed, request.what);
        audit(request, outcome);
        complete(request, outcome, committed.at);
        note_applied(request, begun, committed.at);
        return;
    }
    const transaction what = decode_or_stop(committed);
    forwarded_.on_applied(committed.body.size());
    if (const auto* order = std::get_if<kv::order>(&what.what)) {
        return apply_order(committed, *order, {});
    }
    leave_moved_session(what, committed.at);
    static_cast<void>(carry_out(committed, what));
    if (const auto* close = std::get_if<close_session>(&what.what); close != nullptr) {
        close_connection_of(close->id, {});
    }
}

write_result replica::carry_out(const zab::entry& committed, const transaction& what) {
    note_session_end(what, committed.at);
    result<write_result, misfit> applied = state_.apply(committed, what, *this);
    const write_result outcome =
        applied ? *std::move(applied) : tolerate(applied.error(), committed.at);
    follow_sessions(what.what);
    follow_quota(what);
    preparation_.on_applied(committed.at);
    return outcome;
}

/// Updates what this server knows about sessions outside of the replicated state.
void replica::follow_sessions(const action& what) {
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

/// It answers a request that was made here.
bool replica::is_own(const zab::entry& committed) const {
    return !writes_.empty() && committed.from.sequence != 0 &&
           committed.from.boot == settings_.boot && committed.from.server == settings_.self;
}

/// Another server did something for a session that is bound here, after it was given to this one:
/// its client is there now. What this server still holds of it must not be asked for again under
/// the next leader, who does not know where the session was.
void replica::leave_moved_session(const transaction& what, zxid at) {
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

/// Takes the transaction of a write that another server prepared from the entry.
void replica::take_decision(own_write& request, transaction decided) {
    request.what = std::move(decided);
    const auto* changes = std::get_if<tree_changes>(&request.what.what);
    if (request.request.type == opcode::multi && changes != nullptr) {
        request.operations = multi_result_types(request.request.body, *changes);
    }
}

/// The leader found valid what is not valid here: one of the two servers has diverged. All others
/// skip the change too, and the next comparison of digests shows which server is wrong (zab 6.7). A
/// standalone server has no other to compare itself with, so it stops.
write_result replica::tolerate(const misfit& found, zxid at) const {
    if (settings_.ensemble.members.size() == 1) {
        diverged(at, found.reason);
    }
    log(log_level::error,
        "the transaction at zxid 0x{:x} does not fit the state: {}. This server or the one that "
        "prepared the transaction has diverged; the next comparison of digests shows which one",
        at.value,
        found.reason);
    return {found.refused_with, {}, {}};
}

void replica::complete(const own_write& request, const write_result& outcome, zxid at) {
    if (const auto* close = std::get_if<close_session>(&request.what.what)) {
        close_connection_of(close->id, request.from);
    }
    connection* from = clients_.find(request.from);
    if (from == nullptr || from->close_after_output) {
        counters_.replies_without_receiver += request.from != connection_id{} ? 1 : 0;
        return;
    }
    if (from->phase == connection_phase::opening) {
        if (outcome.error != errc::ok) {
            return clients_.close_after_output(*from); // its next attempt draws another id
        }
        establish(*from, request.what.session, at);
        return drain(*from);
    }
    if (outcome.error == errc::session_moved) {
        return clients_.close_after_output(*from); // the client has gone to another server long ago
    }
    const waiting_request* waiting = from->waiting.find(request.sequence);
    if (waiting == nullptr) {
        return;
    }
    if (request.is_resumption) {
        return end_wait_for_earlier_writes(*from);
    }
    if (waiting != &from->waiting.front()) {
        bytes reply;
        append_write_reply(reply, waiting->header, request.operations, outcome, at);
        return answer_waiting(*from, request.sequence, std::move(reply));
    }
    // Its turn has come: no need for a copy.
    const waiting_request answered = from->waiting.pop();
    --waiting_count_;
    const std::size_t size_before = from->outbox.size();
    append_write_reply(from->outbox, answered.header, request.operations, outcome, at);
    note_reply(*from, answered.header, answered.arrived, from->outbox.size() - size_before);
    drain(*from);
}

/// Expired, or closed from another connection.
void replica::close_connection_of(session_id closed, connection_id except) {
    connection* owner = clients_.of_session(closed);
    if (owner != nullptr && owner->id != except) {
        clients_.close_after_output(*owner);
    }
}

/// Sends a watch event to clients with READ permission. A one-shot watch is consumed in any case
/// (zookeeper-protocol 8.7).
void replica::on_event(event_type type, bytes_view path, bytes_view acl) {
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

} // namespace conclave::replica
