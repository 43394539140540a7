/// How long ago a transaction was committed.
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <deque>

namespace conclave::admin {

/// The times of commits, by which a leader measures the delay of its followers: under load, a
/// follower that keeps up is always some transactions behind. The precision is the interval between
/// two calls of `note`. A delay that is longer than the history counts as the longest.
class commit_times {
public:
    static constexpr std::size_t kept_max = 1200;

    void note(zxid committed, replica::time_point now) {
        if (!points_.empty() && points_.back().committed == committed) {
            return;
        }
        if (points_.size() == kept_max) {
            points_.pop_front();
        }
        points_.push_back({committed, now});
    }

    /// Since something was committed that is after `acknowledged`. 0 if nothing is.
    [[nodiscard]] std::int64_t behind_ms(zxid acknowledged, replica::time_point now) const {
        for (const point& each : points_) {
            if (each.committed > acknowledged) {
                return (now - each.at) / std::chrono::milliseconds{1};
            }
        }
        return 0;
    }

private:
    struct point {
        zxid committed;
        replica::time_point at{};
    };

    std::deque<point> points_; ///< ascending
};

} // namespace conclave::admin
