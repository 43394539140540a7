/// A witness has lost its state, but not its log. It keeps voting and acknowledging while it
/// fetches a snapshot, which replaces only its checkpoint (zab 6.9).
#include "server/core/zab/core.hpp"

#include <algorithm>

namespace conclave::zab {

role core::reported_role() const {
    if (!is_witness() || !(is_leading(role_) || is_following(role_))) {
        return role_;
    }
    return is_leading(role_) ? role::leading_syncing : role::following_syncing;
}

void core::advance_repair() {
    if (!is_witness() || role_ != role::following || !following_.matched) {
        return;
    }
    const std::optional<incoming_snapshot>& snapshot = following_.snapshot;
    if (!following_.repair_moved) {
        if (!snapshot) {
            following_.repair_moved = now_;
            send(leader_, repair_message{epoch_, attachment_, repair_floor_});
        }
    } else if (snapshot && snapshot->is_verified) {
        // Like any checkpoint, it may hold only entries that are durable in this log (F5).
        if (applied_ >= snapshot->of.at.at) {
            stop({});
            is_repaired_ = needs_restart_ = true;
        }
    } else if (snapshot && (snapshot->is_whole || snapshot->stored < snapshot->size)) {
        following_.repair_moved = now_; // the own disk is at work
    } else if (now_ - *following_.repair_moved >= settings_.times.stall) {
        attach_anew(); // an attachment carries one snapshot at most
    }
}

/// An unfinished change of the members may need this vote, even if the new members do not.
void core::seek_relief() {
    if (role_ != role::following || members().is_joint ||
        history_.membership_changes().back().at > committed_) {
        return;
    }
    const membership& voters = members().stable;
    const auto keeps_up = [&](const member& each) {
        const status_message* const other = live_status(each.id);
        return other != nullptr && counts(each, other->storage, voters) && !other->is_impaired &&
               (other->in == role::leading || other->in == role::following) &&
               other->epoch_led == epoch_ && other->last.at >= following_.committed_at_poll;
    };
    if (following_.committed_at_poll != zxid{} && voters.is_quorum(keeps_up)) {
        return stop(settings_.damage);
    }
    send_status(leader_, true);
    poll_statuses();
}

void core::on(server_id from, const repair_message& what) {
    progress* to = is_leading(role_) && what.in == epoch_ ? find(from, what.number) : nullptr;
    if (to != nullptr && !to->had_snapshot) {
        // A snapshot exactly at that position will do, because the log is kept.
        begin_snapshot(*to, zxid{std::max<std::int64_t>(what.at_least.value, 1) - 1});
    }
}

} // namespace conclave::zab
