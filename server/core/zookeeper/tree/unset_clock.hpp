/// Times that no clock showed when it was right.
#pragma once

#include <cstdint>

namespace conclave::tree {

/// 2015, the year of ZooKeeper's first containers, in milliseconds since 1970. A machine whose
/// clock has no battery begins with 1970 or 2000, until a time service sets it: an earlier time
/// than this tells nothing.
inline constexpr std::int64_t earliest_time_ms = 1'420'070'400'000;

} // namespace conclave::tree
