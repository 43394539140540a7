/// A follower gets a snapshot if the leader's log no longer reaches back to what it has (zab
/// 2.6.4). This module passes the pieces on and does not interpret them.
#include "server/core/zab/core.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::zab {

void core::begin_snapshot(progress& peer, zxid beyond) {
    log(log_level::debug, "snapshot needed server={} at_least=0x{:x}", peer.id.value, beyond.value);
    peer.had_snapshot = true;
    peer.snapshot.emplace().moved = now_;
    snapshot_requests_.push_back({peer.id, peer.number, beyond});
}

void core::snapshot_opened(server_id peer, attachment number, base_state of) {
    progress* to = is_leading(role_) ? find(peer, number) : nullptr;
    if (to == nullptr || !to->snapshot) {
        return;
    }
    to->snapshot->of = std::move(of);
    to->snapshot->is_reading = false;
}

void core::snapshot_read(
    server_id peer, attachment number, std::uint64_t offset, bytes content, bool is_last
) {
    progress* to = is_leading(role_) ? find(peer, number) : nullptr;
    if (to == nullptr || !to->snapshot || offset != to->snapshot->sent) {
        return;
    }
    to->snapshot->is_reading = false;
    to->snapshot->part = std::move(content);
    to->snapshot->part_sent = 0;
    to->snapshot->is_read = is_last;
}

/// Gives the attempt up. The follower asks to follow again, and the snapshot may succeed then. A
/// witness receives entries meanwhile, because the quorum may need it.
void core::snapshot_failed(server_id peer, attachment number) {
    progress* to = find(peer, number);
    if (to != nullptr && to->mode == feeding::snapshot) {
        leading_.followers.erase(peer);
    } else if (to != nullptr) {
        to->snapshot.reset();
    }
}

/// Cuts what it has read into pieces that suit the link.
void core::feed_snapshot(progress& peer) {
    if (!peer.snapshot) {
        return;
    }
    outgoing_snapshot& snapshot = *peer.snapshot;
    if (peer.mode != feeding::snapshot && now_ - snapshot.moved >= settings_.times.stall) {
        return peer.snapshot.reset(); // an open snapshot keeps old pages of the checkpoint
    }
    while (snapshot.part && peer.link.has_room()) {
        bytes content = snapshot.part->substr(snapshot.part_sent, peer.link.message_size());
        const std::uint64_t offset = std::exchange(snapshot.sent, snapshot.sent + content.size());
        peer.link.note_sent(content.size(), now_);
        if ((snapshot.part_sent += content.size()) == snapshot.part->size()) {
            snapshot.part.reset();
        }
        const bool is_last = snapshot.is_read && !snapshot.part;
        const base_state of = offset == 0 ? snapshot.of : base_state{};
        send(
            peer.id, snapshot_message{epoch_, peer.number, of, offset, std::move(content), is_last}
        );
    }
    const bool is_full = snapshot.sent - snapshot.stored >= settings_.limits.snapshot_window;
    if (snapshot.is_reading || snapshot.part || snapshot.is_read || is_full) {
        return;
    }
    snapshot.is_reading = true;
    snapshot_reads_.push_back({peer.id, peer.number, snapshot.sent});
}

void core::on(server_id from, const snapshot_answer& what) {
    progress* to = is_leading(role_) && what.in == epoch_ ? find(from, what.number) : nullptr;
    if (to == nullptr || !to->snapshot) {
        return;
    }
    to->snapshot->stored = std::max(to->snapshot->stored, what.offset);
    to->snapshot->moved = to->moved = now_;
}

void core::on(server_id from, const snapshot_message& what) {
    if (!is_from_leader(from, what.in, what.number)) {
        return;
    }
    if (what.offset == 0 && snapshot_attachment_ != what.number) {
        // A snapshot must not lose a committed entry, nor undo an applied one (2.6.4).
        const bool is_ahead = what.of.at.at > std::max(committed_, applied_);
        const bool is_useful = following_.repair_moved
                                   ? what.of.at.at >= repair_floor_
                                   : is_ahead && history_.place(what.of.at.at) != what.of.at;
        if (!is_useful) {
            return attach_anew();
        }
        log(log_level::debug,
            "receiving snapshot leader={} at=0x{:x} last=0x{:x}",
            from.value,
            what.of.at.at.value,
            history_.last().at.value);
        snapshot_attachment_ = what.number;
        following_.snapshot = incoming_snapshot{what.of};
    }
    if (!following_.snapshot) {
        return;
    }
    incoming_snapshot& snapshot = *following_.snapshot;
    const bool is_next = !snapshot.is_whole && what.offset == snapshot.size;
    // The leader keeps within its window. Pieces far beyond it are ignored, so memory is bounded.
    const bool has_room = snapshot.size - snapshot.stored < 2 * settings_.limits.snapshot_window;
    if (!is_next || !has_room) {
        return;
    }
    following_.received_size += what.content.size();
    snapshot.size += what.content.size();
    snapshot.is_whole = what.is_last;
    pieces_.push_back({what.number, snapshot.of, what.offset, what.content, what.is_last});
}

/// Once the whole snapshot is durable, writes the record that makes it the base of the log. Only
/// when that is durable too may the old state be deleted (F9).
void core::snapshot_stored(attachment number, std::uint64_t offset) {
    const bool is_awaited = is_following(role_) && following_.snapshot &&
                            number == snapshot_attachment_ && number == attachment_ &&
                            offset <= following_.snapshot->size;
    if (!is_awaited) {
        return; // this attempt was given up in the meantime
    }
    incoming_snapshot& snapshot = *following_.snapshot;
    snapshot.stored = std::max(snapshot.stored, offset);
    send(leader_, snapshot_answer{epoch_, attachment_, offset});
    snapshot.is_verified = snapshot.is_whole && snapshot.stored == snapshot.size;
    if (following_.repair_moved) {
        following_.repair_moved = now_;
        return advance_repair();
    }
    if (!snapshot.is_whole || offset != snapshot.size) {
        return;
    }
    // From here on the log on disk continues the snapshot, so the log in memory is of no use.
    installed_ = snapshot.of;
    write(to_log_record(*installed_));
    durability_.append(installed_->at.at);
    log(log_level::debug, "snapshot received at=0x{:x}", installed_->at.at.value);
    fail_barriers();
    role_ = role::stopped;
}

void core::snapshot_refused(attachment number) {
    if (number == snapshot_attachment_) {
        ++counters_.snapshots_refused;
        log(log_level::debug, "snapshot refused reason=not_stored");
        following_.snapshot.reset();
    }
}

} // namespace conclave::zab
