/// Remembers where the rows are that were read last. Private to server/disk/store.
#pragma once

#include "server/core/rows/tables.hpp"
#include "server/disk/store/table_cursor.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace conclave::store {

/// A write reads its row when it is prepared and again when it is applied, and many reads are for
/// few rows. In a large table, each search costs as much as the rest of a read.
///
/// It holds guesses for one commit, and a new row replaces the one with the same slot.
class recent_rows {
public:
    [[nodiscard]] static std::uint64_t hash_of(rows::table in, bytes_view key);

    void remember(std::uint64_t hash, row_place at) {
        slots_.resize(slot_count);
        slots_[hash % slot_count] = {hash, at};
    }

    [[nodiscard]] std::optional<row_place> find(std::uint64_t hash) const {
        const bool is_known = !slots_.empty() && slots_[hash % slot_count].hash == hash;
        return is_known ? std::optional{slots_[hash % slot_count].at} : std::nullopt;
    }

private:
    static constexpr std::size_t slot_count = 8192;

    struct slot {
        std::uint64_t hash = 0;
        row_place at;
    };

    std::vector<slot> slots_; ///< empty until the first row
};

} // namespace conclave::store
