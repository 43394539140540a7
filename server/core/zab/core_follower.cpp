/// A follower makes its log a copy of the leader's, from the oldest difference on (zab 2.6, 2.7).
#include "server/core/zab/core.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "conclave/assert.hpp"
#include "conclave/log_line.hpp"

namespace conclave::zab {

void core::ask_to_follow(server_id leader, epoch in) {
    attachment_ = attachment{attachment_.value + 1};
    looking_.asked_leader = leader;
    looking_.asked_epoch = in;
    looking_.asked_until = now_ + settings_.times.lease;
    send(leader, follow_message{attachment_, own_state()});
}

/// Entries before this message are missing: they are late, or lost. Asks for them by following
/// again, once per heartbeat at most.
void core::note_gap() {
    if (now_ - following_.attached_at >= settings_.times.heartbeat) {
        ++counters_.reattached_after_gap;
        log(log_level::debug,
            "entries missing, following again leader={} epoch={} last=0x{:x}",
            leader_.value,
            epoch_.value,
            history_.last().at.value);
        attach_anew();
    }
}

/// Follows the same leader again, with the present end of the log.
void core::attach_anew() {
    following_.attached_at = now_;
    following_.matched.reset();
    attachment_ = attachment{attachment_.value + 1};
    send(leader_, follow_message{attachment_, own_state()});
}

void core::on(server_id from, const welcome_message& what) {
    if (what.number != attachment_ || what.leader.candidate != from ||
        !(is_following(role_) ? leader_ == from : looking_.asked_leader == from)) {
        return;
    }
    if (what.leader.to < promised_.to) {
        send(from, reject_message{promised_.to});
        return;
    }
    if (what.is_divergent) {
        return stop(fmt::format(
            "the log of leader {} matches this server's only up to zxid 0x{:x}, but this server "
            "has applied 0x{:x}",
            from.value,
            what.common.value,
            applied_.value
        ));
    }
    // This server may have voted for another candidate of the same epoch. Only one can have a
    // quorum, so the leader is followed anyway.
    if (what.leader.to > promised_.to) {
        promised_ = what.leader;
        durability_.promise(promised_.to);
        write(to_log_record(promised_));
    }
    if (role_ == role::looking || epoch_ != what.leader.to) {
        role_ = role::following_syncing;
        log(log_level::debug,
            "became follower leader={} epoch={} last=0x{:x} common=0x{:x}",
            from.value,
            what.leader.to.value,
            history_.last().at.value,
            what.common.value);
    }
    leader_ = from;
    epoch_ = what.leader.to;
    looking_.asked_leader = {};
    snapshot_attachment_ = {};
    following_ = {};
    following_.leader_contact = now_;
    following_.attached_at = now_;
    following_.commit_moved = now_;
}

bool core::is_from_leader(server_id from, epoch in, attachment number) {
    if (in < promised_.to && !is_leading(role_)) {
        send(from, reject_message{promised_.to});
        return false;
    }
    if (is_leading(role_) && in == epoch_) {
        stop(fmt::format("server {} also leads epoch {}", from.value, in.value));
        return false;
    }
    const bool is_current =
        is_following(role_) && leader_ == from && epoch_ == in && number == attachment_;
    if (is_current) {
        following_.leader_contact = now_;
        following_.leader_is_lost = false;
    }
    return is_current;
}

void core::on(server_id from, const append_message& what) {
    if (!is_from_leader(from, what.in, what.number)) {
        return;
    }
    following_.heard_beat = std::max(following_.heard_beat, what.beat);
    probe_link(!what.entries.empty());
    following_.is_established |= what.committed >= zxid{epoch_, 0};
    if (what.committed > following_.leader_commit || durable() <= what.committed) {
        following_.commit_moved = now_;
    }
    if (!what.is_bare && !take_entries(what)) {
        return;
    }
    if (following_.matched) {
        following_.leader_commit = std::max(following_.leader_commit, what.committed);
        follow_commit();
        if (!following_.missed_until) {
            following_.missed_until = what.committed;
            following_.missed_at = now_;
        }
        following_.has_caught_up |= following_.matched->at >= what.committed;
        serve_if_ready();
    }
    following_.acknowledge_is_due = true;
}

/// The leader may count this server's disk before it has its acknowledgement (2.7).
void core::follow_commit() {
    if (following_.matched) {
        const zxid held = std::min(following_.matched->at, durability_.covered());
        raise_commit(std::min(following_.leader_commit, held));
    }
}

/// The position after which the entries of a message belong; nothing if this log does not reach it.
std::optional<position> core::anchor_of(const append_message& what) {
    const std::optional<position>& matched = following_.matched;
    if (matched && what.previous.at <= matched->at) {
        return matched;
    }
    if (matched) {
        return std::nullopt;
    }
    const std::optional<position> own = history_.place(what.previous.at);
    if (own && what.previous.chain != chain_hash{} && what.previous.chain != own->chain) {
        stop(fmt::format(
            "the leader's log differs from this server's at zxid 0x{:x}", what.previous.at.value
        ));
        return std::nullopt;
    }
    return own;
}

/// Makes this log a copy of the leader's up to the last entry of the message (2.0, rule 4).
/// @return false if the message could not be used.
bool core::take_entries(const append_message& what) {
    const std::optional<position> anchor = anchor_of(what);
    if (!anchor) {
        if (role_ != role::stopped) {
            note_gap();
        }
        return false;
    }
    position cursor = *anchor;
    bool is_proven =
        following_.matched || what.previous.chain != chain_hash{} || cursor.at == zxid{};
    for (const shared_entry& next : what.entries) {
        if (next->at <= cursor.at) {
            continue; // the message is a duplicate, or late
        }
        if (next->previous != cursor.at || !is_successor(cursor.at, next->at) ||
            next->at.in_epoch() > epoch_) {
            note_gap();
            return false;
        }
        if (chain_after(cursor.chain, *next) != next->chain) {
            stop(fmt::format("the leader's entry 0x{:x} does not continue its log", next->at.value)
            );
            return false;
        }
        if (!take_entry(cursor, next)) {
            return false;
        }
        is_proven = true;
    }
    if (is_proven) {
        following_.matched = cursor;
    }
    return true;
}

/// Appends the entry unless the log has it already. Truncates the log only if it has another entry
/// at this place: a message that is merely shorter than the log truncates nothing (2.6.3).
bool core::take_entry(position& cursor, const shared_entry& next) {
    const position& base = history_.memory_base();
    if (next->at <= base.at) {
        // This entry was applied long ago. At the base, the chains show whether the logs are the
        // same.
        if (next->at == base.at && next->chain != base.chain) {
            stop(fmt::format(
                "the leader's log differs from this server's at zxid 0x{:x}", base.at.value
            ));
            return false;
        }
        cursor = next->where();
        return true;
    }
    const std::size_t index = history_.index_behind(cursor.at);
    if (index < history_.memory_count()) {
        if (history_[index]->chain == next->chain) {
            cursor = next->where();
            return true;
        }
        const bool is_allowed = cursor.at >= std::max(committed_, applied_);
        if (!is_allowed || history_.last().at.in_epoch() >= epoch_) {
            stop(fmt::format(
                "the leader's entry 0x{:x} conflicts with a committed one here (up to 0x{:x})",
                next->at.value,
                committed_.value
            ));
            return false;
        }
        ++counters_.truncations;
        counters_.entries_truncated += history_.memory_count() - index;
        log(log_level::debug,
            "log truncated last=0x{:x} keep=0x{:x} leader={} epoch={}",
            history_.last().at.value,
            cursor.at.value,
            leader_.value,
            epoch_.value);
        write(truncate_record(cursor));
        durability_.truncate(cursor.at);
        history_.truncate(cursor);
    }
    following_.received_size += next->body.size();
    append_here(next);
    cursor = next->where();
    return true;
}

void core::set_congested(bool congested) {
    if (std::exchange(is_congested_, congested) && !congested) {
        following_.acknowledge_is_due = true;
    }
}

/// To tell less than is durable is always safe. A congested follower still confirms that its log
/// matches, and adds one entry now and then: else its leader would give it up as stalled.
zxid core::acknowledgeable() const {
    const std::optional<position>& matched = following_.matched;
    const zxid durable = matched ? std::min(matched->at, durability_.covered()) : zxid{};
    const zxid told = following_.acknowledged;
    if (!is_congested_ || told == zxid{} || durable <= told) {
        return durable;
    }
    if (told.in_epoch() < durable.in_epoch()) {
        return zxid{durable.in_epoch(), 0}; // a new leader needs its EpochStart to serve
    }
    return now_ - following_.acknowledged_at < settings_.times.stall / 10 ? told : told.next();
}

/// Acknowledges only what is durable, the vote for this epoch included (F2, I17).
void core::acknowledge(bool may_repeat) {
    following_.acknowledge_is_due = false;
    const bool may_tell = durability_.promised() == epoch_ && promised_.to == epoch_;
    if (!may_tell) {
        // The leader may need this server for its quorum, and must not give up on a slow disk.
        if (now_ - following_.answered_at >= settings_.times.heartbeat) {
            following_.answered_at = now_;
            send_status(leader_, false);
        }
        return;
    }
    const zxid durable = acknowledgeable();
    const round beat = following_.heard_beat;
    if (!may_repeat && durable == following_.acknowledged && beat == following_.answered_beat) {
        return;
    }
    if (std::exchange(following_.acknowledged, durable) < durable) {
        following_.acknowledged_at = now_;
    }
    following_.answered_beat = beat;
    following_.answered_at = now_;
    send(leader_, acknowledge_message{epoch_, attachment_, durable, applied_, beat});
}

void core::poll_statuses() {
    if (now_ >= following_.next_poll) {
        following_.next_poll = now_ + 4 * settings_.times.heartbeat;
        for (const server_id peer : links_) {
            if (peer != leader_) {
                send_status(peer, true);
            }
        }
    }
}

/// Heartbeats prove only that the leader lives. It may commit nothing because it depends on a hung
/// disk, while this server is part of a healthy majority with voters that cannot reach it. Or all
/// of its links may be choked (2.12).
void core::leave_stalled_leader() {
    const auto is_looking = [this](server_id id) {
        const status_message* const other = live_status(id);
        return other != nullptr && other->in == role::looking;
    };
    const auto suffers_too = [&](const member& each) {
        const status_message* const other = live_status(each.id);
        return each.id == settings_.self || is_looking(each.id) ||
               (each.id != leader_ && other != nullptr && other->is_impaired &&
                other->in == role::following);
    };
    const bool is_stuck = now_ - following_.commit_moved >= stall_limit() + disk_wait();
    const bool is_choked =
        link_delay() > grace() && now_ - following_.attached_at > 10 * disk_wait();
    if (is_choked) {
        poll_statuses();
    }
    if ((is_stuck && std::ranges::any_of(other_voters(), is_looking)) ||
        (is_choked && members().is_quorum(suffers_too))) {
        const server_id stalled = leader_;
        back_off();
        look("leader_stalled");
        looking_.shunned_leader = stalled;
        looking_.shunned_until = now_ + stall_limit() + disk_wait();
    }
}

void core::advance_following() {
    if (now_ - following_.leader_contact < silence_limit()) {
        leave_stalled_leader();
        return advance_repair();
    }
    if (is_catching_up() && applied_ < delivered_ && !following_.leader_is_lost) {
        // Old entries can take that long to apply, with the leader's messages unread meanwhile.
        // Each new attachment would also bring another window of entries.
        following_.leader_contact = now_;
    } else {
        look("leader_silent");
    }
}

} // namespace conclave::zab
