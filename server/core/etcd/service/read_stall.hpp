/// Tells a disk that stalls from one that has much to read.
#pragma once

#include "server/core/replica/instant.hpp"

#include <chrono>
#include <cstddef>

namespace conclave::etcd {

/// A stall is a series of long waits with short gaps: a failing disk may still read a page now and
/// then, and end a few waits at once.
class read_stall {
public:
    void note(bool is_waiting, replica::time_point now) {
        if (is_waiting == is_waiting_) {
            return;
        }
        const bool was_long = now - changed_at_ >= long_time;
        if (is_waiting_) {
            short_count_ = was_long ? 0 : short_count_ + 1;
        }
        if (is_waiting_ ? short_count_ > short_count_max : was_long) {
            began_at_ = now;
        }
        changed_at_ = now;
        is_waiting_ = is_waiting;
    }

    [[nodiscard]] bool has_lasted(std::chrono::nanoseconds time, replica::time_point now) const {
        return now - began_at_ >= time && (is_waiting_ || now - changed_at_ < long_time);
    }

private:
    static constexpr std::chrono::milliseconds long_time{250};
    static constexpr std::size_t short_count_max = 3;

    std::size_t short_count_ = 0; ///< of waits since the last long one
    bool is_waiting_ = false;
    replica::time_point changed_at_{};
    replica::time_point began_at_{};
};

} // namespace conclave::etcd
