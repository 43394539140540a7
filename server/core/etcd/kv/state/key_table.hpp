/// The keys that exist, and those whose deletion is still in the history.
#pragma once

#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/etcd/kv/state/key_row.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <optional>
#include <vector>

namespace conclave::kv {

/// Table `kv_key`. Has no state of its own.
///
/// A row's key has at most 511 bytes, and a client's key may be longer. Keys with the same first
/// 480 bytes therefore share one row, which is read and written whole.
///
/// A damaged row is thrown as `rows::corrupt_state`. Views are valid until the key, or one that
/// shares its row, is written, and until the next checkpoint.
class key_table {
public:
    /// Keys of that size or more may share a row.
    static constexpr std::size_t long_key_size = kv::long_key_size;

    /// Bytes of a row that several keys share. A single key may have more.
    static constexpr std::size_t shared_row_size_max = std::size_t{256} << 10U;

    /// The same for an import. A Txn is checked against the row as it was before, so it can take a
    /// row beyond the limit above by all its long keys, and such a state must be restorable.
    static constexpr std::size_t imported_row_size_max = std::size_t{4} << 20U;

    explicit key_table(rows::write_buffer& rows) : rows_(rows) {}

    [[nodiscard]] std::optional<key_row> find(bytes_view key) const;

    /// See `rows::table_reader`.
    [[nodiscard]] rows::key_marks prefetch(std::span<const bytes_view> keys) const;

    /// See `rows::table_reader`. For a long key, the result is only its first bytes.
    [[nodiscard]] std::optional<bytes_view> prefetch_scan(bytes_view from, bytes_view end) const {
        return rows_.prefetch_scan(rows::table::kv_key, {from.substr(0, long_key_size), end});
    }

    /// True while reads of the checkpoint often wait for the disk.
    [[nodiscard]] bool may_be_on_disk() const {
        return rows_.wants_prefetch(rows::table::kv_key, 1);
    }

    /// Has the row of the key read from disk, unless it is in memory.
    /// @return true if `find` would wait for that
    bool begin_fetch(bytes_view key) const { return may_be_on_disk() && prefetch({&key, 1}).any(); }

    /// Writes a key that `find` has not found.
    void insert(bytes_view key, const key_record& record);

    /// Writes a key that `find` has found. `record.value` must not be a view of its row.
    void update(bytes_view key, const key_record& record);

    void erase(bytes_view key);

    using visitor = function_ref<bool(bytes_view key, const key_row& row)>;

    /// Visits the keys that are not before `from`, in ascending order, until the visitor returns
    /// false.
    void for_each(bytes_view from, visitor visit) const;

    /// The same for callers that count their work: `pass` gets the keys, or the first bytes of the
    /// keys, of rows that were erased since the last checkpoint.
    void for_each(bytes_view from, visitor visit, rows::write_buffer::erased_visitor pass) const;

    /// False if the key would have to share a row that is full. Deletions before `compacted` do not
    /// count: servers remove them at different times, and must come to the same answer.
    [[nodiscard]] bool has_room(
        bytes_view key, std::int64_t compacted, std::size_t size_max = shared_row_size_max
    ) const;

private:
    /// A key in a shared row.
    struct long_key {
        bytes_view rest; ///< the key without the bytes that all have in common
        bytes_view row;

        static void fields(auto& archive, auto& key) { archive(key.rest, key.row); }
    };

    /// The keys in the shared row of `start`, in ascending order.
    [[nodiscard]] std::vector<long_key> read_long(bytes_view start) const;
    [[nodiscard]] static std::vector<long_key> decode_long(bytes_view start, bytes_view row);
    void write_long(bytes_view start, const std::vector<long_key>& keys);
    void put_long(bytes_view key, const key_record& record);
    void erase_long(bytes_view key);
    [[nodiscard]] static bool
    for_each_long(bytes_view from, bytes_view start, bytes_view row, visitor visit);

    rows::write_buffer& rows_;
};

} // namespace conclave::kv
