/// Rows that wait to be written by a checkpoint.
#pragma once

#include "server/core/rows/key_index.hpp"
#include "server/core/rows/row_table.hpp"
#include "server/core/rows/tables.hpp"

#include <conclave/types.hpp>

#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace conclave::rows {

/// Rows that a checkpoint must write; no value means: erase (also rows that the base does not
/// have). Immutable once frozen, so that the checkpoint thread may read it while the core goes on.
class change_set {
public:
    using row = std::optional<bytes_view>;

    /// `hash_seed` keeps clients from choosing keys that share a bucket; it never shows in a
    /// result.
    explicit change_set(std::uint64_t hash_seed = 0);

    struct change {
        bytes_view key;
        row value;
        bool is_update = false; ///< it has a value, and the base has the row
    };

    /// The changed rows of one table, in ascending key order, which LMDB writes fastest.
    [[nodiscard]] std::vector<change> in_order(table in) const;

    /// True if the checkpoint is to begin to return its free space to the file system.
    [[nodiscard]] bool wants_shrinking() const { return wants_shrinking_; }

    /// The change of one row; nothing if there is none. Valid until the row is next written.
    [[nodiscard]] std::optional<row> find(table in, bytes_view key) const;

    [[nodiscard]] bool empty() const { return row_count() == 0; }

    [[nodiscard]] bool has_rows(table in) const { return changes_of(in).rows.row_count() != 0; }

    [[nodiscard]] std::size_t row_count() const { return row_count_; }

    /// Counts the created and erased rows outside the history of keys, which grows at its end. No
    /// run can hold them, so each may take a page of heap while the checkpoint is written.
    [[nodiscard]] std::size_t scattered_count() const { return scattered_count_; }

    /// Memory that the rows take, as an estimate that is good to a few percent; octets.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    friend class write_buffer;

    /// `added` holds the keys of rows with a value that may be missing below; a scan merges them,
    /// in order, with what is below, and needs no other key. A row that is new is certainly not
    /// below, so that erasing it leaves nothing to do.
    struct changed_table {
        row_table rows;
        key_index added;
    };

    using changed_tables = std::array<changed_table, table_count>;

    template <std::size_t... Index>
    [[nodiscard]] static changed_tables
    make_tables(std::uint64_t hash_seed, std::index_sequence<Index...> tables);

    /// What the caller knows about the layers below.
    enum class below { absent, present, unknown };

    /// @return  the memory of the value, to be written by the caller
    [[nodiscard]] char* assign(table in, bytes_view key, std::size_t value_size, below state);
    void erase(table in, bytes_view key);

    /// Takes over the rows of an older set that this one does not change itself.
    void put_under(const change_set& older);

    [[nodiscard]] changed_table& changes_of(table in) {
        return tables_[static_cast<std::size_t>(in)];
    }

    [[nodiscard]] const changed_table& changes_of(table in) const {
        return tables_[static_cast<std::size_t>(in)];
    }

    /// Keeps the totals right while a table changes. They are asked for with each write.
    class recount;

    changed_tables tables_;
    std::size_t row_count_ = 0;
    std::size_t scattered_count_ = 0;
    std::size_t size_ = 0;
    bool wants_shrinking_ = false;
};

} // namespace conclave::rows
