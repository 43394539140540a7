/// A checkpoint store in memory: what LMDB does for the server, without a disk.
#pragma once

#include "server/core/rows/change_set.hpp"
#include "server/core/rows/tables.hpp"

#include <array>
#include <functional>
#include <map>

namespace conclave::test {

/// The tables of one server. A commit is atomic and durable at once, but readers see it only from
/// `refresh` on, as with a read transaction of LMDB. To crash a server is to build a new one on the
/// same tables after `reopen`.
class memory_tables final : public rows::table_reader {
public:
    [[nodiscard]] std::optional<bytes_view> get(rows::table in, bytes_view key) const override;

    void scan(
        rows::table in,
        bytes_view prefix,
        function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const override;

    void scan_from(
        rows::table in,
        bytes_view prefix,
        bytes_view from,
        function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const override;

    [[nodiscard]] bool
    wants_prefetch(rows::table /*in*/, std::size_t /*key_count*/) const override {
        return is_on_disk != nullptr;
    }

    rows::key_marks prefetch(
        rows::table in, std::span<const bytes_view> keys, rows::value_part wanted
    ) const override;

    /// Looks at three rows.
    [[nodiscard]] std::optional<bytes_view>
    prefetch_scan(rows::table in, const rows::scan_part& next) const override;

    /// Makes the tables count as large, and names the rows that a prefetch does not find in memory.
    std::function<bool(rows::table in, bytes_view key)> is_on_disk;
    bool has_cold_scans = true;                                  ///< `prefetch_scan` asks that too
    std::function<void(rows::table in, bytes_view key)> on_read; ///< of each row that exists
    mutable bool has_fetched_whole_change = false;

    [[nodiscard]] bool has_fetched(rows::fetch_ticket /*request*/) const override {
        return !has_long_queue;
    }

    bool has_long_queue = false;

    void refresh() override;

    /// What the checkpoint thread does with a frozen set.
    void commit(const rows::change_set& changes);

    /// The next process opens the tables: it sees the newest commit.
    void reopen() { refresh(); }

    /// All rows of the newest commit, for a server that is to have the same.
    [[nodiscard]] bytes dump() const;

    /// The tables that `dump` gave. Precondition: nothing of it is missing.
    [[nodiscard]] static memory_tables restored_from(bytes_view dumped);

    [[nodiscard]] std::size_t commit_count() const { return commit_count_; }

    /// Flips a bit in the middle of a row, in what readers see and on "disk". False if there is no
    /// such row.
    bool damage(rows::table in, bytes_view key);

    /// Removes a row behind everybody's back. False if there is no such row.
    bool lose(rows::table in, bytes_view key);

    /// The number of rows that readers see.
    [[nodiscard]] std::size_t row_count(rows::table in) const;

private:
    using row_map = std::map<bytes, bytes, std::less<>>;
    using table_rows = std::array<row_map, rows::table_count>;
    using row_changes = std::array<std::map<bytes, std::optional<bytes>>, rows::table_count>;

    table_rows visible_;
    row_changes committed_; ///< durable, and not visible yet
    std::size_t commit_count_ = 0;
};

} // namespace conclave::test
