/// A witness has lost its state, but not its log. It votes and acknowledges until the others can
/// decide without it (docs/decisions/0019).
#include "server/core/zab/core.hpp"

#include <utility>

namespace conclave::zab {

namespace {

/// A follower with a full disk may report the same role, but counts only if its log has kept up.
bool is_of_witness(const status_message& what) {
    return what.is_impaired && what.in == role::following_syncing &&
           what.last.at.in_epoch() == what.epoch_led;
}

} // namespace

role core::reported_role() const {
    if (!is_witness() || !(is_leading(role_) || is_following(role_))) {
        return role_;
    }
    return is_leading(role_) ? role::leading_syncing : role::following_syncing;
}

void core::ask_for_relief() {
    if (is_witness() && role_ == role::following && now_ >= following_.next_inquiry) {
        following_.next_inquiry = now_ + settings_.times.heartbeat;
        broadcast_status();
    }
}

/// Of several witnesses, the one with the lowest id goes first, and the others do not count on it.
/// An unfinished change of the members may need this vote, also if the new members do not.
void core::withdraw_if_relieved() {
    if (!is_witness() || role_ != role::following || members().is_joint ||
        history_.membership_changes().back().at > committed_) {
        return;
    }
    const auto present_status = [&](server_id of) -> const status_message* {
        const auto heard = last_statuses_.find(of);
        const bool is_present = heard != last_statuses_.end() && is_linked(of) &&
                                now_ - heard->second.at <= 2 * settings_.times.heartbeat &&
                                heard->second.what.epoch_led == epoch_;
        return is_present ? &heard->second.what : nullptr;
    };
    const membership& voters = members().stable;
    const auto stays = [&](const member& each) {
        const status_message* const what = present_status(each.id);
        return what != nullptr && counts(each, what->storage, voters) &&
               (what->in == role::leading || what->in == role::following ||
                (is_of_witness(*what) && each.id > settings_.self));
    };
    const status_message* const leader = present_status(leader_);
    if (leader != nullptr && leader->in == role::leading && voters.is_quorum(stays)) {
        stop(settings_.damage);
    }
}

} // namespace conclave::zab
