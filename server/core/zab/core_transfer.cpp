/// A leader hands leadership over before it stops (zab 2.10).
#include "server/core/zab/core.hpp"

#include "conclave/log_line.hpp"

namespace conclave::zab {

bool core::transfer_leadership(server_id to) {
    if (role_ != role::leading || leading_.transfer) {
        return false;
    }
    const progress* best = nullptr;
    for (const auto& [id, peer] : leading_.followers) {
        const bool is_asked_for = to == server_id{} || to == id;
        const bool is_newer = best == nullptr || peer.matched > best->matched;
        if (is_asked_for && is_newer && members().is_electable(id) && peer.matched > zxid{}) {
            best = &peer;
        }
    }
    if (best == nullptr) {
        return false;
    }
    ++counters_.transfers_begun;
    leading_.transfer = leadership_transfer{best->id, false, now_ + settings_.times.lease};
    log(log_level::debug, "transferring leadership server={} epoch={}", best->id.value, epoch_.value
    );
    advance_transfer();
    return true;
}

/// An impaired server leads if only it had the newest log, or if no other server could take over
/// earlier. It tries again every four leases only, because a transfer delays the writes.
void core::hand_over_if_impaired() {
    if (is_impaired_ && now_ >= next_hand_over_ && transfer_leadership({})) {
        next_hand_over_ = now_ + 4 * settings_.times.lease;
    }
}

void core::abandon_transfer(std::string_view reason) {
    ++counters_.transfers_abandoned;
    log(log_level::debug,
        "transfer abandoned server={} epoch={} reason={}",
        leading_.transfer->to.value,
        epoch_.value,
        reason);
    leading_.transfer.reset();
}

void core::advance_transfer() {
    if (!leading_.transfer || role_ != role::leading) {
        return;
    }
    leadership_transfer& transfer = *leading_.transfer;
    const auto target = leading_.followers.find(transfer.to);
    if (target == leading_.followers.end()) {
        return abandon_transfer("target_lost");
    }
    if (now_ >= transfer.deadline) {
        return abandon_transfer("timeout");
    }
    if (!transfer.is_told && target->second.matched == history_.last().at) {
        transfer.is_told = true;
        send(transfer.to, transfer_message{epoch_});
    }
}

} // namespace conclave::zab
