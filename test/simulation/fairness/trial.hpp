/// Greedy clients of both protocols beside polite ones, under one seed (test/simulation/README.md).
#pragma once

#include <cstdint>

namespace conclave::fairness {

/// @throws ensemble::violation
void run_trial(std::uint64_t seed);

} // namespace conclave::fairness
