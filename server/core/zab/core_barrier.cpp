/// A barrier is confirmed once a quorum has shown, after it was requested, that it still follows
/// this leader (zab 4.1).
#include "server/core/zab/core.hpp"

#include <algorithm>

namespace conclave::zab {

void core::barrier(std::uint64_t token) {
    if (is_leading(role_)) {
        barriers_.push_back({settings_.self, token, committed_, round{round_.value + 1}});
        counters_.barriers_held += role_ == role::leading ? 0 : 1;
        return confirm_barriers();
    }
    if (!is_following(role_)) {
        ++counters_.barriers_failed;
        completed_barriers_.push_back({token, false, {}});
        return;
    }
    own_barriers_.push_back(token);
}

void core::on(server_id from, const barrier_message& what) {
    if (is_leading(role_) && what.in == epoch_) {
        barriers_.push_back({from, what.number, committed_, round{round_.value + 1}});
        counters_.barriers_held += role_ == role::leading ? 0 : 1;
    }
}

/// Confirms the barriers for which a quorum has answered a round of heartbeats that began after
/// they were requested (4.1).
void core::confirm_barriers() {
    if (role_ != role::leading) {
        return;
    }
    while (!barriers_.empty()) {
        waiting_barrier& next = barriers_.front();
        const bool is_confirmed = has_quorum_of([&](server_id id) {
            const auto follower = leading_.followers.find(id);
            return follower != leading_.followers.end() && follower->second.beat >= next.needs;
        });
        if (!is_confirmed) {
            return;
        }
        // The barrier also covers what was committed before this epoch began (B59).
        const zxid at = std::max(next.at, zxid{epoch_, 0});
        if (next.from == settings_.self) {
            ++counters_.barriers_confirmed;
            completed_barriers_.push_back({next.number, true, at});
        } else {
            send(next.from, barrier_answer{epoch_, next.number, at});
        }
        barriers_.pop_front();
    }
}

/// All barriers that wait share one message. Those requested before its answer share the next one.
void core::forward_barriers() {
    if (own_barriers_.empty() || following_.barrier_is_forwarded) {
        return;
    }
    following_.barrier_is_forwarded = true;
    barrier_number_ = own_barriers_.back();
    send(leader_, barrier_message{epoch_, barrier_number_});
}

void core::on(server_id from, const barrier_answer& what) {
    if (!is_following(role_) || from != leader_ || what.in != epoch_ ||
        what.number != barrier_number_) {
        return;
    }
    while (!own_barriers_.empty() && own_barriers_.front() <= what.number) {
        ++counters_.barriers_confirmed;
        completed_barriers_.push_back({own_barriers_.front(), true, what.at});
        own_barriers_.pop_front();
    }
    following_.barrier_is_forwarded = false;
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
    following_.barrier_is_forwarded = false;
}

} // namespace conclave::zab
