/// A leader hands leadership over before it stops, or when its disk trails (zab 2.10).
#include "server/core/zab/core.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::zab {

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
    // A leader whose disk hangs may never apply its own EpochStart.
    if (!is_leading(role_) || committed_ < zxid{epoch_, 0} || leading_.transfer) {
        return false;
    }
    const auto is_sick = [this](server_id id) {
        const auto heard = last_statuses_.find(id);
        return heard != last_statuses_.end() && heard->second.what.is_impaired;
    };
    // A follower that is impaired ignores a transfer, and the leader may learn only that it failed.
    const auto rank = [&](const progress& peer) {
        return std::tuple{
            peer.missed_transfer_count,
            peer.matched < committed_,
            is_sick(peer.id),
            -peer.matched.value,
            peer.acknowledge_time};
    };
    const progress* best = nullptr;
    for (const auto& [id, peer] : leading_.followers) {
        const bool is_asked_for = to == server_id{} || to == id;
        const bool is_better = best == nullptr || rank(peer) < rank(*best);
        if (is_asked_for && is_better && members().is_electable(id) && peer.matched > zxid{}) {
            best = &peer;
        }
    }
    if (best == nullptr) {
        return false;
    }
    ++counters_.transfers_begun;
    // The target writes the rest of the log and then its vote.
    const time_point disk_time = std::min(4 * best->acknowledge_time, settings_.times.stall);
    leading_.transfer = leadership_transfer{best->id, false, now_ + silence_limit() + disk_time};
    log(log_level::debug, "transferring leadership server={} epoch={}", best->id.value, epoch_.value
    );
    advance_transfer();
    return true;
}

/// An impaired server leads if only it had the newest log, or if no other server could take over
/// earlier. A transfer delays the writes, so it tries again every four leases only, and every
/// twelve once all followers have missed two.
void core::hand_over_if_impaired() {
    if (ranks_last() && now_ >= next_hand_over_ && transfer_leadership({})) {
        if (!is_impaired_) {
            log(log_level::warning,
                "handing leadership to server {}, because the disk of this server's transaction "
                "log {} while the other servers keep up. Check that disk",
                leading_.transfer->to.value,
                own_pace() == pace::slow ? "is slow" : "does not respond");
        }
        const int missed_count = leading_.followers.at(leading_.transfer->to).missed_transfer_count;
        next_hand_over_ = leading_.transfer->deadline +
                          (3 + 4 * std::min(missed_count, 2)) * settings_.times.lease;
    }
}

void core::abandon_transfer(std::string_view reason) {
    ++counters_.transfers_abandoned;
    log(log_level::info,
        "handover of the leadership abandoned server={} epoch={} reason={}",
        leading_.transfer->to.value,
        epoch_.value,
        reason);
    leading_.transfer.reset();
}

void core::advance_transfer() {
    if (!leading_.transfer || !is_leading(role_)) {
        return;
    }
    leadership_transfer& transfer = *leading_.transfer;
    const auto target = leading_.followers.find(transfer.to);
    if (target == leading_.followers.end()) {
        return abandon_transfer("target_lost");
    }
    if (now_ >= transfer.deadline) {
        target->second.missed_transfer_count += ranks_last() ? 1 : 0;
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
