/// The sum by which servers find out that their states differ.
#pragma once

#include <conclave/types.hpp>

namespace conclave::rows {

/// A 128-bit sum over everything in a state: equal states have equal digests (zab 6.7).
/// Incremental: a change subtracts the hash of the old record and adds that of the new one.
struct digest {
    std::uint64_t high{};
    std::uint64_t low{};

    digest& operator+=(const digest& other);
    digest& operator-=(const digest& other);

    friend bool operator==(const digest&, const digest&) = default;
};

} // namespace conclave::rows
