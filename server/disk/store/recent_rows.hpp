/// Remembers where the rows are that were read last. Private to server/disk/store.
#pragma once

#include "server/core/rows/tables.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace conclave::store {

/// A write reads its row when it is prepared and again when it is applied, and many reads are for
/// few rows. In a large table, each search costs as much as the rest of a read.
///
/// It holds views of one transaction, and a new row replaces the one with the same slot.
class recent_rows {
public:
    /// `key` and `value` must be valid until `clear`.
    void remember(rows::table in, bytes_view key, bytes_view value);

    [[nodiscard]] std::optional<bytes_view> find(rows::table in, bytes_view key) const;

    /// True if `find` would probably succeed. It does not read the row, which may be on disk.
    [[nodiscard]] bool may_have(rows::table in, bytes_view key) const;

    void clear();

private:
    struct slot {
        std::uint64_t hash = 0; ///< differs between tables for the same key
        bytes_view key;
        bytes_view value;
    };

    std::vector<slot> slots_; ///< empty until the first row
};

} // namespace conclave::store
