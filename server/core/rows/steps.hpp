/// Work that is divided into steps, so that a long request does not delay all others.
///
/// A step takes about a microsecond. The core counts steps and reads no clock, so runs repeat.
#pragma once

#include <algorithm>
#include <cstddef>
#include <limits>

namespace conclave::rows {

/// Bytes of values that take about as long as one step.
inline constexpr std::size_t bytes_per_step = 4096;

/// The core thread also writes an answer to its socket.
inline constexpr std::size_t sent_bytes_per_step = 1024;

/// A log entry is copied several times: for the log, for each follower, and into the state.
inline constexpr std::size_t entry_bytes_per_step = 512;

/// A path is checked byte by byte, and hashed several times.
inline constexpr std::size_t path_bytes_per_step = 256;

/// The budget of callers for which no client waits.
inline constexpr std::size_t unlimited_steps = std::numeric_limits<std::size_t>::max();

/// Takes steps off a budget, which does not go below zero.
inline void spend(std::size_t& steps, std::size_t count) {
    steps -= std::min(steps, count);
}

} // namespace conclave::rows
