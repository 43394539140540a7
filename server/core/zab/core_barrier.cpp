/// A barrier is confirmed once a quorum has shown, after it was requested, that it still follows
/// this leader (zab 4.1).
#include "server/core/zab/core.hpp"

#include <algorithm>

namespace conclave::zab {

void core::barrier(std::uint64_t token) {
    if (is_leading(role_)) {
        barriers_.push_back(begin_barrier(settings_.self, token));
        return confirm_barriers();
    }
    if (!is_following(role_)) {
        ++counters_.barriers_failed;
        completed_barriers_.push_back({token, false, {}});
        return;
    }
    own_barriers_.push_back(token);
}

/// A follower may have applied what this leader has offered, and answered a client (2.7).
core::waiting_barrier core::begin_barrier(server_id from, std::uint64_t number) {
    counters_.barriers_held += role_ == role::leading ? 0 : 1;
    return {from, number, std::max(committed_, leading_.offered), round{round_.value + 1}};
}

void core::on(server_id from, const barrier_message& what) {
    if (is_leading(role_) && what.in == epoch_) {
        if (const waiting_barrier asked = begin_barrier(from, what.number); !try_confirm(asked)) {
            barriers_.push_back(asked);
        }
    }
}

void core::confirm_barriers() {
    while (!barriers_.empty() && try_confirm(barriers_.front())) {
        barriers_.pop_front();
    }
}

/// A follower counts if it has answered a round of heartbeats that began after the request. The one
/// that asks counts at once: it followed this epoch when it asked.
bool core::try_confirm(const waiting_barrier& which) {
    const auto has_confirmed = [&](server_id id) {
        const auto follower = leading_.followers.find(id);
        return follower != leading_.followers.end() &&
               (follower->second.beat >= which.needs || id == which.from);
    };
    const bool is_confirmed = role_ == role::leading && has_quorum_of(has_confirmed);
    if (!is_confirmed) {
        return false;
    }
    // The barrier also covers what was committed before this epoch began (B59).
    const zxid at = std::max(which.at, zxid{epoch_, 0});
    if (which.from == settings_.self) {
        ++counters_.barriers_confirmed;
        completed_barriers_.push_back({which.number, true, at});
    } else {
        send(which.from, barrier_answer{epoch_, which.number, at});
    }
    return true;
}

/// The barriers of one batch share a message, which does not wait for the answers to earlier ones.
void core::forward_barriers() {
    constexpr std::size_t unanswered_count_max = 1024;
    std::deque<std::uint64_t>& unanswered = following_.forwarded_barriers;
    const bool has_new =
        !own_barriers_.empty() && (unanswered.empty() || unanswered.back() < own_barriers_.back());
    if (has_new && unanswered.size() < unanswered_count_max) {
        unanswered.push_back(own_barriers_.back());
        send(leader_, barrier_message{epoch_, unanswered.back()});
    }
}

void core::on(server_id from, const barrier_answer& what) {
    std::deque<std::uint64_t>& unanswered = following_.forwarded_barriers;
    if (!is_following(role_) || from != leader_ || what.in != epoch_ ||
        !std::ranges::binary_search(unanswered, what.number)) {
        return;
    }
    while (!own_barriers_.empty() && own_barriers_.front() <= what.number) {
        ++counters_.barriers_confirmed;
        completed_barriers_.push_back({own_barriers_.front(), true, what.at});
        own_barriers_.pop_front();
    }
    unanswered.erase(unanswered.begin(), std::ranges::upper_bound(unanswered, what.number));
}

void core::fail_barriers() {
    for (const std::uint64_t token : own_barriers_) {
        ++counters_.barriers_failed;
        completed_barriers_.push_back({token, false, {}});
    }
    own_barriers_.clear();
    for (const waiting_barrier& each : barriers_) {
        if (each.from == settings_.self) {
            ++counters_.barriers_failed;
            completed_barriers_.push_back({each.number, false, {}});
        }
    }
    barriers_.clear();
    following_.forwarded_barriers.clear();
}

} // namespace conclave::zab
