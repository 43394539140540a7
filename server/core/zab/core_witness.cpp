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

void core::on(server_id from, const repair_message& what) {
    progress* to = is_leading(role_) && what.in == epoch_ ? find(from, what.number) : nullptr;
    if (to != nullptr && !to->had_snapshot) {
        // A snapshot exactly at that position will do, because the log is kept.
        begin_snapshot(*to, zxid{std::max<std::int64_t>(what.at_least.value, 1) - 1});
    }
}

} // namespace conclave::zab
