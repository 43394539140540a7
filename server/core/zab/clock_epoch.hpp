/// Derives epochs from the wall clock, for data whose later history is unknown (decision 6).
#pragma once

#include <conclave/types.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace conclave::zab {

/// Reached in 2075. A quarter of all epochs remains for elections, whatever a clock says.
inline constexpr std::int64_t clock_epoch_max = std::int64_t{3} << 29U;

/// Returns the seconds since 2024. No ensemble has an election every second, so this exceeds the
/// epochs that were used after any earlier jump to the clock. It also exceeds those of release
/// 0.5.0, which counted from 2025 and added 2^20 for each restore.
[[nodiscard]] constexpr epoch epoch_at(std::int64_t wall_ms) {
    using namespace std::chrono;
    constexpr seconds start = sys_days{2024y / January / 1}.time_since_epoch();
    const std::int64_t count = wall_ms / 1000 - start.count();
    return epoch{static_cast<std::uint32_t>(std::clamp<std::int64_t>(count, 0, clock_epoch_max))};
}

/// Returns the epoch above which restored data continue. The epoch of the data may be ahead of the
/// clock, for example after a jump with a wrong one. The jump then keeps that distance.
[[nodiscard]] constexpr epoch
epoch_after_restore(epoch restored, std::int64_t restored_ms, std::int64_t wall_ms) {
    const std::int64_t then = epoch_at(restored_ms).value;
    const std::int64_t lead = then == 0 ? 0 : std::max<std::int64_t>(restored.value - then, 0);
    constexpr std::int64_t jump_max = clock_epoch_max + (std::int64_t{1} << 28U);
    return epoch{static_cast<std::uint32_t>(std::min(epoch_at(wall_ms).value + lead, jump_max))};
}

/// True if the clock is about to reach `next`. In the first seconds after a jump, an election waits
/// for that, because a restore in the same second would otherwise use the epoch again.
[[nodiscard]] constexpr bool is_just_ahead_of_clock(epoch next, std::int64_t wall_ms) {
    constexpr std::uint32_t wait_s_max = 3;
    const epoch now = epoch_at(wall_ms);
    const bool is_clock_usable = now != epoch{} && now.value != clock_epoch_max;
    return is_clock_usable && next > now && next.value - now.value <= wait_s_max;
}

} // namespace conclave::zab
