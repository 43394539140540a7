/// Work that is divided into steps, so that a long request does not delay all others.
#pragma once

#include <algorithm>
#include <cstddef>

namespace conclave::kv {

/// Bytes of values that take about as long as one step.
inline constexpr std::size_t bytes_per_step = 4096;

/// Rows that are looked up before some of them are written: nothing can be written while rows are
/// visited.
inline constexpr std::size_t batch_size = 128;

/// Takes steps off a budget, which does not go below zero.
inline void spend(std::size_t& steps, std::size_t count) {
    steps -= std::min(steps, count);
}

} // namespace conclave::kv
