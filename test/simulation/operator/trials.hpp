/// The runs of `simulate-operator`. Each throws `std::runtime_error` with the broken rule.
#pragma once

#include <cstdint>

namespace conclave::operating {

/// Starts servers in any order, with any disks emptied, and with files that list any number of
/// members (O1 to O3).
void try_starts(std::uint64_t seed);

/// Raises and ends alarms at any member, and compares each answer with a model (O4).
void try_alarms(std::uint64_t seed);

/// Declares other members while servers write, crash and lose their links. The files change in any
/// order (O5 to O10).
void try_declared_lists(std::uint64_t seed);

inline void run_trials(std::uint64_t seed) {
    try_starts(seed);
    try_alarms(seed);
    try_declared_lists(seed);
}

} // namespace conclave::operating
