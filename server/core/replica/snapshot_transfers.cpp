#include "server/core/replica/snapshot_transfers.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace conclave::replica {

namespace {

/// How long a follower that has installed a snapshot may take to restart and to catch up.
constexpr std::chrono::minutes catch_up_time_max{5};

} // namespace

void snapshot_transfers::request(const std::vector<zab::snapshot_request>& wanted) {
    requests_.insert(requests_.end(), wanted.begin(), wanted.end());
}

bool snapshot_transfers::needs_newer_than(zxid newest) const {
    return std::any_of(requests_.begin(), requests_.end(), [&](const zab::snapshot_request& each) {
        return each.at_least >= newest;
    });
}

snapshot_transfers::answers
snapshot_transfers::begin(zxid newest, time_point now, is_receiving receives) {
    answers made;
    for (const zab::snapshot_request& each : std::exchange(requests_, {})) {
        if (!receives(each.peer, each.number)) {
            continue; // it is gone, or has asked again
        }
        if (each.at_least >= newest) {
            made.refused.push_back(each);
            continue;
        }
        transfers_[each.peer] = {each.number, newest, now + catch_up_time_max};
        made.begun.push_back(each);
    }
    return made;
}

std::vector<server_id> snapshot_transfers::end_abandoned(
    time_point now, is_receiving receives, function_ref<bool(server_id follower)> is_caught_up
) {
    std::erase_if(requests_, [&](const zab::snapshot_request& each) {
        return !receives(each.peer, each.number);
    });
    std::vector<server_id> ended;
    for (auto& [follower, each] : transfers_) {
        const bool is_received = receives(follower, each.number);
        if (each.is_open && !is_received) {
            each.is_open = false;
            ended.push_back(follower);
        }
        if (is_received) {
            each.log_kept_until = now + catch_up_time_max;
        }
    }
    std::erase_if(transfers_, [&](const auto& each) {
        return !each.second.is_open &&
               (is_caught_up(each.first) || now >= each.second.log_kept_until);
    });
    return ended;
}

zxid snapshot_transfers::log_kept_above(zxid checkpoint) const {
    for (const auto& [follower, each] : transfers_) {
        checkpoint = std::min(checkpoint, each.at);
    }
    return checkpoint;
}

} // namespace conclave::replica
