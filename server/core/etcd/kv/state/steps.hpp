/// The steps of work on keys.
#pragma once

#include "server/core/rows/steps.hpp"

namespace conclave::kv {

using rows::bytes_per_step;
using rows::spend;

/// Rows that are looked up before some of them are written: nothing can be written while rows are
/// visited.
inline constexpr std::size_t batch_size = 128;

} // namespace conclave::kv
