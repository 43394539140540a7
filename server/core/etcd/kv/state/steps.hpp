/// The steps of work on keys.
#pragma once

#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/rows/steps.hpp"

namespace conclave::kv {

using rows::bytes_per_step;
using rows::spend;

/// Rows that are looked up before some of them are written: nothing can be written while rows are
/// visited.
inline constexpr std::size_t batch_size = 128;

/// The further steps for finding or changing a key. A long one may share a row of 256 KiB, which is
/// read and written whole.
[[nodiscard]] constexpr std::size_t steps_of_shared_row(bytes_view key) {
    constexpr std::size_t step_count = 50;
    return key.size() < long_key_size ? 0 : step_count;
}

} // namespace conclave::kv
