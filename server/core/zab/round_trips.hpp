/// Counts how long a follower takes to answer heartbeats, for operators.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>

namespace conclave::zab {

/// A histogram whose buckets double from 100 us, as etcd's do.
struct round_trips {
    static constexpr std::size_t bound_count = 16;

    [[nodiscard]] static constexpr std::chrono::microseconds bound(std::size_t index) {
        return std::chrono::microseconds{std::int64_t{100} << index};
    }

    void add(std::chrono::nanoseconds took) {
        std::size_t index = 0;
        while (index < bound_count && took > bound(index)) {
            ++index;
        }
        ++counts[index];
        sum += took;
    }

    std::array<std::int64_t, bound_count + 1> counts{}; ///< the last bucket has no bound
    std::chrono::nanoseconds sum{};
};

} // namespace conclave::zab
