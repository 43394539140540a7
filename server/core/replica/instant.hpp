/// Time in the core. The caller gives it, so a test can live a year in a millisecond.
#pragma once

#include <chrono>
#include <cstdint>

namespace conclave::replica {

/// Monotonic time since an arbitrary start.
using time_point = std::chrono::nanoseconds;

/// Both clocks, read by the caller once per batch of inputs.
struct instant {
    time_point monotonic{}; ///< for everything that waits
    std::int64_t wall_ms{}; ///< for the times of znodes and of login tokens
};

/// Zero if `end` is not later.
[[nodiscard]] inline std::chrono::microseconds between(time_point begin, time_point end) {
    return std::chrono::duration_cast<std::chrono::microseconds>(
        end > begin ? end - begin : time_point{}
    );
}

} // namespace conclave::replica
