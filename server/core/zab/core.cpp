#include "server/core/zab/core.hpp"

#include <algorithm>
#include <utility>

#include "conclave/assert.hpp"

namespace conclave::zab {

namespace {

position end_of(const recovered_state& recovered) {
    return recovered.tail.empty() ? recovered.base.at : recovered.tail.back()->where();
}

} // namespace

core::core(core_settings settings, recovered_state recovered)
    : settings_(std::move(settings))
    , random_(settings_.seed)
    , promised_(recovered.promised)
    , history_(recovered.base, recovered.tail)
    , durability_(recovered.promised.to, end_of(recovered).at)
    , committed_(recovered.base.at.at)
    , delivered_(committed_)
    , applied_(committed_)
    , hinted_(committed_)
    , last_time_ms_(recovered.time_ms)
    , highest_seen_(settings_.epoch_floor) {}

void core::start(time_point now, std::int64_t wall_ms, bytes epoch_start_body) {
    now_ = now;
    wall_ms_ = wall_ms;
    epoch_start_body_ = std::move(epoch_start_body);
    postpone_empty_start(now);
    look("start");
}

void core::advance(time_point now, std::int64_t wall_ms) {
    now_ = std::max(now_, now);
    wall_ms_ = wall_ms;
    switch (role_) {
    case role::looking:
        return advance_election();
    case role::candidate:
        return advance_candidacy();
    case role::following_syncing:
    case role::following:
        return advance_following();
    case role::leading_syncing:
    case role::leading:
        return advance_leading();
    case role::stopped:
        return;
    }
}

void core::link_up(server_id peer) {
    links_.insert(peer);
    if (role_ != role::stopped) {
        send_status(peer, role_ == role::looking);
    }
    if (is_following(role_) && leader_ == peer) {
        attach_anew();
    }
}

void core::link_down(server_id peer, link_loss why) {
    links_.erase(peer);
    linked_storages_.erase(peer);
    leading_.followers.erase(peer);
    looking_.statuses.erase(peer);
    if (looking_.asked_leader == peer) {
        looking_.asked_leader = {};
    }
    if (is_following(role_) && leader_ == peer) {
        // If the leader's process has ended, an election begins at once. If it is only silent, it
        // may come back within its lease (2.4.6).
        following_.leader_is_lost = true;
        if (why == link_loss::refused) {
            look("leader_closed_link");
        }
    }
}

void core::receive(server_id from, message what) {
    if (role_ == role::stopped || from == settings_.self) {
        return;
    }
    std::visit([&](const auto& each) { on(from, each); }, what);
}

/// The follower of a long message repeats its acknowledgement, which the leader takes for the same
/// sign of life. No rule of safety relies on contact.
void core::note_traffic(server_id from) {
    if (is_following(role_) && from == leader_) {
        following_.leader_contact = now_;
        compare_with_quorum();
        if (now_ - following_.answered_at >= 2 * settings_.times.heartbeat) {
            acknowledge(true);
        }
    } else if (role_ == role::looking && from == looking_.asked_leader) {
        // The welcome, and each newer status, waits after data for an earlier attachment.
        looking_.asked_until = std::max(looking_.asked_until, now_ + settings_.times.lease);
        if (const auto heard = looking_.statuses.find(from); heard != looking_.statuses.end()) {
            heard->second.at = now_;
        }
    } else if (const auto peer = leading_.followers.find(from); peer != leading_.followers.end()) {
        peer->second.moved = now_;
        leading_.contacts[from] = now_;
    }
}

void core::persisted(operation_id operation) {
    const epoch promised_before = durability_.promised();
    const zxid covered_before = durability_.covered();
    durability_.complete(operation);
    pace_.on_durable(operation, now_, stall_limit());
    if (role_ == role::stopped) {
        if (installed_ && !needs_restart_ && durability_.covered() == installed_->at.at) {
            ++counters_.snapshots_installed;
            needs_restart_ = true;
        }
        return;
    }
    if (durability_.promised() > promised_before) {
        send_vote();
        announce_candidacy();
    }
    if (durability_.covered() != covered_before) {
        following_.acknowledge_is_due = true;
    }
    if (is_leading(role_)) {
        advance_commit();
    } else if (is_following(role_)) {
        follow_commit();
    }
    deliver();
}

void core::applied(zxid at) {
    applied_ = at;
    history_.settle(at);
    // Memory that is freed at once is reused while it is cached. A server that joins needs the
    // entries in memory to count as caught up.
    const bool is_alone = is_leading(role_) && leading_.followers.empty();
    // A follower needs them only if it becomes the leader, for a server that is a moment behind it.
    const std::size_t size = settings_.limits.memory_size / (is_following(role_) ? 4 : 1);
    history_.forget(at, size, is_alone ? 0 : settings_.limits.memory_count);
    serve_if_ready();
}

/// A server serves clients once it has applied the EpochStart of its epoch. A follower must also
/// have found that its log is a copy of the leader's (2.3), and have applied what it had missed.
void core::serve_if_ready() {
    if (applied_ < zxid{epoch_, 0}) {
        return;
    }
    const bool is_copy = following_.matched && applied_.in_epoch() == epoch_;
    const bool is_recent = following_.missed_until && applied_ >= *following_.missed_until;
    if (role_ == role::leading_syncing) {
        role_ = role::leading;
        confirm_barriers();
    } else if (role_ == role::following_syncing && is_copy && is_recent) {
        // It has missed more meanwhile. Waiting for that helps only while it gains on the leader.
        const std::chrono::nanoseconds lag = now_ - following_.missed_at;
        const bool gains = lag < std::exchange(following_.last_lag, lag);
        if (gains && lag > settings_.times.lease && applied_ < following_.leader_commit) {
            following_.missed_until = following_.leader_commit;
            following_.missed_at = now_;
        } else {
            role_ = role::following;
        }
    }
}

void core::write(log_record record) {
    // The log also records what is committed, so that a restart can apply it before an election.
    const zxid known = std::min(committed_, history_.last().at);
    if (known > hinted_) {
        hinted_ = known;
        records_.push_back({record_type::commit_hint, known, {}, nullptr});
    }
    records_.push_back(std::move(record));
}

void core::append_here(shared_entry next) {
    write(to_log_record(next));
    durability_.append(next->at);
    last_time_ms_ = next->time_ms;
    history_.append(std::move(next));
}

/// Hands out entries that are committed and durable here, and no others (2.0, rule 6).
void core::deliver() {
    const zxid end = std::min(committed_, durability_.covered());
    if (end <= delivered_) {
        return;
    }
    for (std::size_t index = history_.index_behind(delivered_); index < history_.memory_count();
         ++index) {
        if (history_[index]->at > end) {
            break;
        }
        committed_entries_.push_back(history_[index]);
    }
    delivered_ = end;
}

void core::raise_commit(zxid to) {
    if (to > committed_) {
        committed_ = to;
        deliver();
    }
}

void core::stop(std::string why) {
    quarantine_ = std::move(why);
    fail_barriers();
    leading_.followers.clear();
    role_ = role::stopped;
    leader_ = {};
    epoch_ = {};
}

time_point core::random_wait(std::chrono::nanoseconds below) {
    return time_point{
        static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(below.count()))};
}

/// Whether the server with this disk has the vote of the member `as`: an emptied disk has lost what
/// it acknowledged (I36). The membership of a configuration file names no disks yet, so there every
/// disk counts.
bool core::counts(const member& as, const storage_id& storage, const membership& in) const {
    return as.storage == storage || (as.storage == storage_id{} && in.version == zxid{});
}

follower_state core::own_state() const {
    follower_state state;
    state.storage = settings_.storage;
    state.boot = settings_.boot;
    state.promised = durability_.promised();
    state.last = history_.place(durability_.covered()).value_or(history_.memory_base());
    state.epochs = history_.state_at(state.last).epochs;
    state.committed = committed_;
    state.applied = applied_;
    return state;
}

/// These checks cost a few comparisons, so every build runs them before any output leaves.
void core::check_invariants() {
    CONCLAVE_ASSERT(checked_.promised <= durable_promise());                           // I2
    CONCLAVE_ASSERT(durable_promise() <= promised_.to);                                // I2
    CONCLAVE_ASSERT(history_.last().at.in_epoch() <= promised_.to);                    // I4
    CONCLAVE_ASSERT(installed_ || durable().in_epoch() <= durable_promise());          // I4
    CONCLAVE_ASSERT(applied_ <= std::min(committed_, durable()));                      // I13
    CONCLAVE_ASSERT(checked_.committed <= committed_ && checked_.applied <= applied_); // I13
    checked_ = {durable_promise(), committed_, applied_};
}

std::deque<shared_entry> core::take_committed() {
    return std::exchange(committed_entries_, {});
}

std::vector<barrier_result> core::take_barriers() {
    return std::exchange(completed_barriers_, {});
}

void core::take_outputs(core_outputs& into) {
    if (is_leading(role_)) {
        replicate();
    } else if (is_following(role_)) {
        forward_barriers();
        if (following_.acknowledge_is_due) {
            acknowledge();
        }
    }
    into.disk.records = std::exchange(records_, {});
    if (!into.disk.records.empty()) {
        into.disk.operation = durability_.submit();
        pace_.on_submitted(into.disk.operation, history_.last().at, now_);
    }
    // A commit that is only offered (2.7) proves no lag if every quorum needs this disk.
    if (const zxid known = std::max(committed_, following_.leader_commit);
        known > durable() &&
        members().is_quorum([this](const member& each) { return is_linked(each.id); })) {
        pace_.on_overtaken(known, now_);
    }
    check_invariants();
    const auto move_all = [](auto& from, auto& to) {
        to.insert(
            to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end())
        );
        from.clear();
    };
    move_all(messages_, into.messages);
    move_all(history_requests_, into.history);
    move_all(snapshot_requests_, into.snapshots);
    move_all(snapshot_reads_, into.snapshot_reads);
    move_all(pieces_, into.pieces);
}

time_point core::next_deadline() const {
    switch (role_) {
    case role::looking: {
        time_point next = looking_.next_status;
        if (looking_.asked_leader != server_id{}) {
            next = std::min(next, looking_.asked_until);
        }
        if (looking_.quorum_seen) {
            next = std::min(next, now_ + settings_.times.gather / 2);
        }
        return next;
    }
    case role::candidate:
        return std::min(candidate_.deadline, candidate_.next_status);
    case role::following_syncing:
    case role::following:
        return following_.leader_contact + silence_limit();
    case role::leading_syncing:
    case role::leading:
        // The only server of an ensemble sends no heartbeats.
        return links_.empty() && members().voter_count() == 1 ? time_point::max()
                                                              : leading_.next_beat;
    case role::stopped:
        break;
    }
    return time_point::max();
}

} // namespace conclave::zab
