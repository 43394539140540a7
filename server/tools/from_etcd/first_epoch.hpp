/// Chooses the epoch after which imported or restored data continue. Clients such as Patroni
/// remember the highest term of a cluster id, and take a member with a lower term for a stale one.
/// The term is the epoch here, and the index is the zxid.
#pragma once

#include "server/core/zab/clock_epoch.hpp"

#include <conclave/types.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace conclave::migration {

/// Half of all epochs remain for elections, whatever a file says.
inline constexpr std::int64_t skipped_epochs_max = std::int64_t{1} << 30U;

/// Returns an epoch whose successors have a higher term and index than etcd's log.
[[nodiscard]] inline epoch epoch_after(std::uint64_t term, std::uint64_t index) {
    const std::uint64_t needed = std::max(term, index >> 32U);
    return epoch{static_cast<std::uint32_t>(std::min<std::uint64_t>(needed, skipped_epochs_max))};
}

/// No file tells how far a cluster has come after its snapshot, or whether the snapshot was
/// restored before.
[[nodiscard]] inline epoch epoch_by_clock() {
    using namespace std::chrono;
    constexpr epoch with_unset_clock{std::uint32_t{1} << 20U};
    return std::max(zab::epoch_at(system_clock::now().time_since_epoch() / 1ms), with_unset_clock);
}

} // namespace conclave::migration
