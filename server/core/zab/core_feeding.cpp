/// The leader replicates its log: it finds out what each follower has, and sends the rest (zab 2.6,
/// 2.7).
#include "server/core/zab/core.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::zab {

namespace {

/// 2.7: what is under way to a follower is bounded, wherever it is read from.
bool has_room(const progress& peer, const core_limits& limits) {
    return peer.in_flight.size() < limits.window_count &&
           peer.in_flight_size < limits.window_size && peer.link.has_room();
}

std::size_t wire_size_of(const entry& which) {
    constexpr std::size_t head_size = 65;
    return head_size + which.body.size();
}

} // namespace

progress* core::find(server_id peer, attachment number) {
    const auto at = leading_.followers.find(peer);
    return at == leading_.followers.end() || at->second.number != number ? nullptr : &at->second;
}

void core::on(server_id from, const follow_message& what) {
    if (!is_leading(role_)) {
        return;
    }
    const auto known = leading_.followers.find(from);
    const bool is_stale = known != leading_.followers.end() &&
                          known->second.state.boot == what.state.boot &&
                          known->second.number >= what.number;
    if (!is_stale) {
        welcome(from, what.number, what.state);
    }
}

/// Finds the last entry that the follower's log shares with this one, and from it the way to send
/// the rest: from memory, from the log on disk, or a snapshot (2.6.2).
void core::welcome(server_id peer, attachment number, const follower_state& state) {
    if (state.promised > epoch_) {
        if (leading_.transfer && leading_.transfer->to == peer) {
            abandon_transfer("target_failed"); // its campaign failed, and it follows again
        }
        return on(peer, reject_message{state.promised});
    }
    progress fresh;
    fresh.id = peer;
    fresh.number = number;
    fresh.state = state;
    fresh.moved = now_;
    fresh.link = {settings_.limits.link_size_min, settings_.times.lease / 4};
    std::optional<zxid> common = history_.common_place(state.epochs);
    if (!common) {
        common = state.committed; // every leader's log has that
    }
    const bool is_divergent = *common < state.applied;
    if (*common < history_.memory_base().at) {
        fresh.mode = feeding::reading;
        fresh.sent.at = *common;
    } else {
        // The entry is in memory. Should it not be, the chain of the next one proves that the logs
        // match.
        fresh.sent = history_.place(*common).value_or(position{*common, {}});
    }
    counters_.attached_even += *common == history_.last().at ? 1 : 0;
    counters_.attached_conflict += *common < state.last.at ? 1 : 0;
    counters_.attached_behind += fresh.mode == feeding::streaming ? 1 : 0;
    send(peer, welcome_message{promised_, number, *common, is_divergent});
    log(log_level::debug,
        "follower attached server={} epoch={} last=0x{:x} common=0x{:x} divergent={}",
        peer.value,
        epoch_.value,
        state.last.at.value,
        common->value,
        is_divergent);
    if (!is_divergent) {
        progress& known = leading_.followers[peer];
        if (known.is_probed) {
            fresh.link = std::move(known.link); // the data of the last attachment still fills it
        }
        fresh.missed_transfer_count = known.missed_transfer_count;
        known = std::move(fresh);
    }
}

/// The end of what may be sent: only committed entries to observers and voters without weight
/// (2.9). They cannot lead, so an entry that only they have would be lost.
zxid core::feed_limit(const progress& peer) const {
    const auto& changes = history_.membership_changes();
    const bool decides = std::any_of(changes.begin(), changes.end(), [&](const auto& each) {
        return each.state.is_electable(peer.id);
    });
    return decides ? history_.last().at : committed_;
}

/// Returns the zxid up to which the log is committed as soon as that follower has it on its disk.
/// If the two servers are a quorum, this is all that is sent and durable here, and the follower
/// need not wait for the way of its acknowledgement and back (2.7). Only entries of this epoch and
/// of one membership are counted in that way.
zxid core::offer_commit(const progress& to) {
    const zxid durable = std::min(durability_.covered(), to.sent.at);
    const bool is_settled = committed_ >= zxid{epoch_, 0} && !members().is_joint &&
                            history_.membership_changes().back().at <= committed_;
    if (durable <= committed_ || !is_settled ||
        !has_quorum_of([&](server_id id) { return id == to.id; })) {
        return committed_;
    }
    leading_.offered = std::max(leading_.offered, durable);
    return durable;
}

void core::replicate() {
    bool is_round_wanted =
        role_ == role::leading && !barriers_.empty() && barriers_.back().needs > round_;
    for (auto& [id, peer] : leading_.followers) {
        feed(peer);
        feed_snapshot(peer);
        is_round_wanted = is_round_wanted || peer.link.wants_round();
    }
    if (is_round_wanted) {
        begin_round();
    }
    for (auto& [id, peer] : leading_.followers) {
        // News of entries that are not sent yet would only fill a slow link.
        const bool has_news = peer.mode == feeding::streaming &&
                              peer.told_committed < peer.sent.at &&
                              peer.told_committed < offer_commit(peer);
        if (is_round_wanted || has_news || !peer.is_probed) {
            send_beat(peer);
        }
    }
}

std::size_t core::batch_size_for(const progress& peer) const {
    return std::min(settings_.limits.batch_size, peer.link.message_size());
}

void core::feed(progress& peer) {
    if (peer.mode == feeding::snapshot || feed_from_log(peer)) {
        return;
    }
    peer.mode = feeding::streaming;
    const zxid limit = feed_limit(peer);
    // Only one message is in flight until the follower has confirmed that its log matches.
    const std::size_t window = peer.matched > zxid{} ? settings_.limits.window_count : 1;
    while (peer.sent.at < limit && peer.in_flight.size() < window &&
           has_room(peer, settings_.limits)) {
        std::vector<shared_entry> batch;
        std::size_t size = 0;
        for (std::size_t index = history_.index_behind(peer.sent.at);
             index < history_.memory_count() && history_[index]->at <= limit &&
             batch.size() < settings_.limits.batch_count && size < batch_size_for(peer);
             ++index) {
            size += wire_size_of(*history_[index]);
            batch.push_back(history_[index]);
        }
        if (batch.empty()) {
            break;
        }
        send_batch(peer, std::move(batch));
    }
}

/// @return false if the follower needs no entry that is older than those in memory
bool core::feed_from_log(progress& peer) {
    std::deque<shared_entry>& unsent = peer.read_entries;
    while (!unsent.empty() && has_room(peer, settings_.limits)) {
        std::vector<shared_entry> batch;
        for (std::size_t size = 0; !unsent.empty() && size < batch_size_for(peer);
             unsent.pop_front()) {
            size += wire_size_of(*unsent.front());
            batch.push_back(std::move(unsent.front()));
        }
        send_batch(peer, std::move(batch));
    }
    if (!unsent.empty()) {
        return true;
    }
    if (peer.sent.at >= history_.memory_base().at || peer.sent.at >= feed_limit(peer)) {
        return false;
    }
    if (!peer.is_reading && has_room(peer, settings_.limits)) {
        ++counters_.attached_reading;
        peer.mode = feeding::reading;
        peer.is_reading = true;
        history_requests_.push_back({peer.id, peer.number, peer.sent.at});
    }
    return true;
}

void core::send_batch(progress& peer, std::vector<shared_entry> entries) {
    const position previous = std::exchange(peer.sent, entries.back()->where());
    peer.told_committed = offer_commit(peer);
    append_message what{
        epoch_, peer.number, previous, std::move(entries), peer.told_committed, round_};
    std::size_t size = 0;
    for (const shared_entry& each : what.entries) {
        size += wire_size_of(*each);
    }
    if (peer.in_flight.empty()) {
        peer.moved = now_;
    }
    peer.in_flight.push_back({peer.sent.at, size, peer.link.note_sent(size, now_)});
    peer.in_flight_size += size;
    peer.link.note_round(round_, now_);
    peer.is_probed = true;
    send(peer.id, std::move(what));
}

/// Sends a heartbeat, which also tells how far the log is committed.
void core::send_beat(progress& peer) {
    peer.told_committed = offer_commit(peer);
    append_message what{epoch_, peer.number, peer.sent, {}, peer.told_committed, round_};
    what.is_bare = peer.mode == feeding::snapshot;
    peer.link.note_round(round_, now_);
    peer.is_probed = true;
    send(peer.id, std::move(what));
}

void core::history_read(server_id peer, attachment number, std::vector<shared_entry> entries) {
    progress* to = is_leading(role_) ? find(peer, number) : nullptr;
    if (to == nullptr || to->mode != feeding::reading) {
        return;
    }
    to->is_reading = false;
    const zxid limit = feed_limit(*to);
    while (!entries.empty() && entries.back()->at > limit) {
        entries.pop_back();
    }
    const bool fits = !entries.empty() && entries.front()->previous == to->sent.at;
    if (fits) {
        to->read_entries.assign(entries.begin(), entries.end());
    }
}

void core::history_gone(server_id peer, attachment number) {
    progress* to = is_leading(role_) ? find(peer, number) : nullptr;
    if (to == nullptr || to->mode == feeding::snapshot) {
        return;
    }
    to->mode = feeding::snapshot;
    to->is_reading = false;
    if (to->had_snapshot) {
        return snapshot_failed(peer, number); // a witness has fallen behind during its repair
    }
    ++counters_.attached_snapshot;
    // A snapshot must hold everything that the follower knows to be committed (2.6.4).
    begin_snapshot(*to, std::max({to->sent.at, to->state.committed, to->state.applied}));
}

/// A follower that is late answers only the newest round, so the time counts from the oldest round
/// that it has not answered. Its first answer does not count: rounds began before it attached.
void core::time_answer_of(progress& peer) {
    const auto oldest = std::ranges::partition_point(leading_.rounds, [&](const auto& each) {
        return each.first <= peer.beat;
    });
    if (peer.beat != round{} && oldest != leading_.rounds.end()) {
        peer.round_trip = now_ - oldest->second;
        heartbeat_times_[peer.id].add(peer.round_trip);
    }
}

void core::on(server_id from, const acknowledge_message& what) {
    progress* peer = is_leading(role_) && what.in == epoch_ ? find(from, what.number) : nullptr;
    if (peer == nullptr) {
        return;
    }
    leading_.contacts[from] = now_;
    const bool is_repeated = what.durable == peer->matched && what.beat == peer->beat;
    if (what.durable > peer->matched || is_repeated) {
        peer->matched = what.durable;
        peer->moved = now_;
    }
    peer->applied = std::max(peer->applied, what.applied);
    while (!peer->in_flight.empty() && peer->in_flight.front().last <= peer->matched) {
        peer->acknowledge_time = now_ - peer->in_flight.front().place.sent_at;
        peer->link.on_durable(peer->in_flight.front().place, now_);
        peer->in_flight_size -= peer->in_flight.front().size;
        peer->in_flight.pop_front();
    }
    if (what.beat > peer->beat) {
        time_answer_of(*peer);
        peer->beat = what.beat;
        peer->link.on_answer(what.beat, now_);
    }
    advance_commit();
    confirm_barriers();
    admit_storages();
    advance_transfer();
}

/// Gives up followers that have made no progress for a while; they ask to follow again. One that
/// makes progress, or whose disk the next commit waits for, may take any time (2.6.3).
void core::drop_stalled() {
    std::erase_if(leading_.followers, [&](const auto& each) {
        const progress& peer = each.second;
        const bool waits = peer.mode == feeding::snapshot ||
                           (!peer.in_flight.empty() && peer.matched < committed_);
        // Without heartbeats, a follower whose answers are lost learns that it does not serve.
        const auto contact = leading_.contacts.find(peer.id);
        const bool is_unheard = peer.mode == feeding::streaming &&
                                contact != leading_.contacts.end() &&
                                now_ - std::max(peer.moved, contact->second) >= stall_limit();
        const bool is_stalled =
            is_unheard ||
            (waits && now_ - peer.moved >= std::max(settings_.times.stall, stall_limit()));
        if (is_stalled) {
            log(log_level::debug,
                "gave up follower server={} matched=0x{:x} reason=no_progress",
                peer.id.value,
                peer.matched.value);
        }
        return is_stalled;
    });
}

} // namespace conclave::zab
