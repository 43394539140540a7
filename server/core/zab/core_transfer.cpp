/// A leader hands leadership over before it stops (zab 2.10).
#include "server/core/zab/core.hpp"

#include <algorithm>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::zab {

namespace {

/// A follower that is impaired ignores a transfer, and the leader learns only that it has failed.
bool is_better_target(const progress& one, const progress& other) {
    return one.missed_transfer_count != other.missed_transfer_count
               ? one.missed_transfer_count < other.missed_transfer_count
               : one.matched > other.matched;
}

} // namespace

void core::set_impaired(bool impaired) {
    impaired = impaired || is_witness();
    if (!std::exchange(is_impaired_, impaired) || impaired) {
        return;
    }
    for (auto& [id, peer] : leading_.followers) {
        peer.missed_transfer_count = 0;
    }
    // A target that is impaired too ignores the transfer, and writes would wait for its deadline.
    if (leading_.transfer && may_lead(settings_.self)) {
        abandon_transfer("recovered");
    }
}

bool core::transfer_leadership(server_id to) {
    if (role_ != role::leading || leading_.transfer) {
        return false;
    }
    const progress* best = nullptr;
    for (const auto& [id, peer] : leading_.followers) {
        const bool is_asked_for = to == server_id{} || to == id;
        const bool is_better = best == nullptr || is_better_target(peer, *best);
        if (is_asked_for && is_better && members().is_electable(id) && peer.matched > zxid{}) {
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
/// earlier. A transfer delays the writes, so it tries again every four leases only, and every
/// twelve once all followers have missed two.
void core::hand_over_if_impaired() {
    if (is_impaired_ && now_ >= next_hand_over_ && transfer_leadership({})) {
        const int missed_count = leading_.followers.at(leading_.transfer->to).missed_transfer_count;
        next_hand_over_ = now_ + 4 * (1 + std::min(missed_count, 2)) * settings_.times.lease;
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
        target->second.missed_transfer_count += is_impaired_ ? 1 : 0;
        abandon_transfer("timeout");
        // It would ask the same follower again, and propose nothing meanwhile.
        return may_lead(settings_.self) ? void() : look("not_electable");
    }
    if (!transfer.is_told && target->second.matched == history_.last().at) {
        transfer.is_told = true;
        send(transfer.to, transfer_message{epoch_});
    }
}

} // namespace conclave::zab
