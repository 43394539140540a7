/// Committed entries become state, events and replies, in that order.
#include "server/core/zookeeper/service/service.hpp"

#include <conclave/log_line.hpp>
#include <conclave/path.hpp>

#include <algorithm>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

namespace conclave::zookeeper {

namespace {

transaction decode_or_stop(const zab::entry& committed) {
    std::optional<transaction> what = entries::decode_transaction(committed.body);
    if (!what) {
        replica::diverged(committed.at, "it cannot be decoded");
    }
    return *std::move(what);
}

/// Adds the paths of the nodes that applying the change reads.
void add_paths(const tree::change& what, std::vector<bytes_view>& to) {
    std::visit(
        [&]<class Change>(const Change& change) {
            if constexpr (requires { change.path; }) {
                to.emplace_back(change.path);
            }
            if constexpr (std::is_same_v<Change, tree::create_node> || std::is_same_v<Change, tree::delete_node>) {
                to.push_back(path::parent_of(change.path));
            }
        },
        what
    );
}

} // namespace

bool service::takes(const zab::entry& committed) const {
    return !entries::is_of_etcd(committed.body);
}

/// A transaction cannot wait aside for its nodes, but the disk reads those of the next ones
/// meanwhile. A leader has read them while it prepared the transactions.
void service::expect(const std::deque<zab::shared_entry>& committed, std::size_t count) const {
    constexpr std::size_t examined_size_max = std::size_t{4} << 10U;
    constexpr std::size_t path_count_max = 4 * rows::prefetch_count_max; // they count no steps
    if (host_.place().is_leading || !nodes().wants_prefetch(count)) {
        return;
    }
    std::vector<tree_changes> decoded;
    decoded.reserve(count);
    std::vector<bytes_view> paths;
    for (std::size_t index = 0; index < count && paths.size() < path_count_max; ++index) {
        const zab::entry& next = *committed[index];
        const bool is_small = next.kind == zab::entry_kind::application && takes(next) &&
                              next.body.size() <= examined_size_max;
        auto what = is_small ? entries::decode_transaction(next.body) : std::nullopt;
        if (auto* const all = what ? std::get_if<tree_changes>(&what->what) : nullptr) {
            for (const tree::change& each : decoded.emplace_back(std::move(*all)).changes) {
                add_paths(each, paths);
            }
        }
    }
    paths.resize(std::min(paths.size(), path_count_max));
    for (std::span<const bytes_view> rest = paths; !rest.empty();) {
        const std::size_t group_size = std::min(rest.size(), rows::prefetch_count_max);
        static_cast<void>(nodes().prefetch(rest.first(group_size)));
        rest = rest.subspan(group_size);
    }
}

bool service::advance(const zab::entry& committed, replica::own_write* own) {
    if (!applying_) {
        if ((!awaiting_turn_.empty() || !awaiting_rows_.empty()) && !finish_reads_before(own)) {
            return false;
        }
        begin_entry(committed, own);
    }
    // A small entry is not divided.
    const std::size_t granted =
        std::max(turns_.applying_steps(), turns_.limits().connection_steps / 4 + 1);
    const bool is_finished = continue_entry(committed, granted);
    const std::size_t steps = granted - applying_->steps;
    rows::spend(turns_.applying_steps(), steps);
    applying_->step_count += steps;
    applying_->is_long = applying_->is_long || !is_finished;
    if (profile_.count(steps)) {
        const transaction& what = applying_->what;
        sample_write(committed.from.server, own, what.session, first_path_of(what.what));
    }
    return is_finished;
}

void service::begin_entry(const zab::entry& committed, replica::own_write* own) {
    set_time_of_nodes();
    changed_at_ = committed.at;
    unfinished_entry& begun = applying_.emplace(unfinished_entry{committed.at, {}});
    if (own != nullptr && own->is_prepared) {
        begun.what = std::move(notes_of(*own).what);
        begun.operations = std::move(notes_of(*own).operations);
    } else {
        begun.what = decode_or_stop(committed);
    }
    if (own == nullptr) {
        leave_moved_session(begun.what, committed.at);
    } else {
        begun.begun = server_.stopwatch_time(now_);
        const auto* const changes = std::get_if<tree_changes>(&begun.what.what);
        if (!own->is_prepared && type_of(own->request) == opcode::multi && changes != nullptr) {
            begun.operations = multi_result_types(own->request.body, *changes);
        }
    }
    note_session_end(begun.what, committed.at);
}

bool service::continue_entry(const zab::entry& committed, std::size_t steps) {
    unfinished_entry& entry = *applying_;
    entry.steps = steps;
    return state_.work(committed, entry.what, *this, entry.progress, entry.steps);
}

void service::apply(const zab::entry& committed, replica::own_write* own) {
    if (!applying_) { // the log is replayed
        begin_entry(committed, own);
        static_cast<void>(continue_entry(committed, rows::unlimited_steps));
    }
    unfinished_entry applied = *std::move(applying_);
    applying_.reset();
    send_events();
    if (applied.progress.failed) {
        applied.progress.outcome = tolerate(*applied.progress.failed, committed.at);
    }
    follow_sessions(applied.what.what);
    release_pending();
    if (const auto* close = std::get_if<close_session>(&applied.what.what)) {
        close_connection_of(close->id, connection_id{own != nullptr ? own->client : 0});
    }
    if (own != nullptr) {
        audit(*own, applied.progress.outcome);
        complete(*own, applied);
        note_applied(*own, applied);
    }
    if (applied.is_long) {
        give_turns(); // before the next entry keeps the same reads waiting
    }
}

/// Pending nodes that are applied equal those of the tree, so forgetting them can wait.
void service::release_pending() {
    std::size_t steps = turns_.limits().connection_steps;
    has_to_release_ = !preparation_.on_applied(last_applied(), steps);
}

/// A write that is applied during an election may be a moment old, whatever its mtime says.
void service::set_time_of_nodes() {
    if (const replica::ensemble_place place = host_.place(); place.has_started) {
        state_.set_time(steady_wall_ms(), place.has_served);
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

void service::complete(const replica::own_write& request, const unfinished_entry& applied) {
    const write_notes& notes = notes_of(request);
    const write_result& outcome = applied.progress.outcome;
    const zxid at = applied.at;
    const connection_id client{request.client};
    connection* from = clients_.find(client);
    if (from == nullptr || from->close_after_output) {
        counters_.replies_without_receiver += client != connection_id{} ? 1 : 0;
        return;
    }
    from->write_size -= notes.size;
    turns_.charge(from->turn, 2 * applied.step_count); // preparing has cost about as much
    from->unsampled_count += std::max<std::size_t>(outcome.changes.size(), 1) - 1;
    if (from->phase == connection_phase::opening) {
        if (outcome.error != errc::ok) {
            return clients_.close_after_output(*from); // its next attempt draws another id
        }
        establish(*from, applied.what.session, at);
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
        append_write_reply(reply, waiting->header, applied.operations, outcome, at);
        return answer_waiting(*from, request.request.sequence, std::move(reply));
    }
    // Its turn has come: no need for a copy.
    const waiting_request answered = from->waiting.pop();
    --waiting_count_;
    const std::size_t size_before = from->outbox.size();
    append_write_reply(from->outbox, answered.header, applied.operations, outcome, at);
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
    for (const auto& [id, each] : long_reads_) {
        each->on_event(nodes(), type, path);
    }
    if (const bytes_view limited = tree::prefix_of_quota_limits(path);
        !limited.empty() && host_.place().has_started) {
        follow_quota(limited);
    }
    if (server_.is_audited && type == event_type::deleted) {
        audit_ephemeral(path);
    }
    watches_.trigger(type, path, [&](session::watcher_id watcher) {
        if (applying_) {
            rows::spend(applying_->steps, 1 + tree::steps_of_acl(acl));
        }
        connection* to = clients_.find(watcher);
        if (to == nullptr || to->close_after_output ||
            !tree::is_allowed(acl, permission::read, to->who, settings_.preparation.access)) {
            return;
        }
        if (to->held_events.empty()) {
            notified_.push_back(to->id);
        }
        const std::size_t size_before = to->held_events.size();
        append_watch_event(to->held_events, changed_at_, type, path);
        counters_.watch_bytes += static_cast<std::int64_t>(to->held_events.size() - size_before);
        ++counters_.packets_sent;
        ++counters_.watch_events[static_cast<std::size_t>(type)];
        ++to->statistics.sent;
    });
}

/// The events of an entry leave together, so no client learns of a part of it.
void service::send_events() {
    for (const connection_id id : notified_) {
        connection* const to = clients_.find(id);
        if (to != nullptr && !to->close_after_output) {
            to->outbox.empty() ? to->outbox.swap(to->held_events)
                               : void(to->outbox += to->held_events);
            bytes{}.swap(to->held_events);
            clients_.mark_output(*to);
        }
    }
    notified_.clear();
}

} // namespace conclave::zookeeper
