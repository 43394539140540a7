/// A set of keys that consists of ranges.
#pragma once

#include <conclave/types.hpp>

#include <optional>
#include <vector>

namespace conclave::kv {

/// Invariant: the intervals are in ascending order, and neither overlap nor touch.
class range_set {
public:
    /// Adds a range as requests name it (see `key_range`).
    /// Precondition: no range was added that begins after `key`.
    void append(bytes_view key, bytes_view range_end);

    /// Returns the first key after `key` that is not in the set, or an empty one if there is none.
    /// Returns nothing if `key` itself is not in the set.
    [[nodiscard]] std::optional<bytes_view> end_of(bytes_view key) const;

private:
    struct interval {
        bytes first;
        bytes end; ///< not included; empty: it has no end
    };

    std::vector<interval> intervals_;
};

} // namespace conclave::kv
