/// All changes of all keys, in the order in which they happened.
#pragma once

#include "server/core/etcd/kv/state/change.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::kv {

/// A change as its row holds it (docs/formats/checkpoint.md).
struct event_record {
    event_type type{};
    // These four are those of the key after a put, and zero after a deletion.
    std::int64_t create_revision{};
    std::int64_t version{};
    std::int64_t lease{};
    std::uint64_t value_hash{};
    change_place previous; ///< the change before it of the same key
    change_place distant;  ///< a much earlier one of the same key; most have none
    bytes_view key;
    bytes_view value;
};

/// Table `kv_event`. Has no state of its own.
///
/// A damaged or missing row is thrown as `rows::corrupt_state`. Views are valid until the next
/// checkpoint, because a row is never changed.
class event_table {
public:
    explicit event_table(rows::write_buffer& rows) : rows_(rows) {}

    /// Both return the stored size of the change: the bytes of its row and of the row's key.
    std::size_t insert(const change_place& at, const event_record& what);
    std::size_t erase(const change_place& at);

    /// Precondition of `read` and `read_head`: no compaction has removed the change.
    [[nodiscard]] event_record read(const change_place& at) const;

    /// Reads a change without its value, which may be large and on disk.
    [[nodiscard]] event_record read_head(const change_place& at) const;

    /// Finds a change without verifying its checksums. The caller must verify the row in a scan.
    [[nodiscard]] std::optional<event_record> find_unchecked(const change_place& at) const;

    /// See `rows::table_reader`. Places that do not exist are ignored.
    [[nodiscard]] rows::key_marks prefetch(std::span<const change_place> places) const;

    /// Has the row of the change read from disk, unless it is in memory.
    /// @return true if reading it would wait for that
    [[nodiscard]] bool begin_fetch(const change_place& at, rows::value_part wanted) const;

    /// True while reads of the checkpoint often wait for the disk.
    [[nodiscard]] bool may_be_on_disk() const {
        return rows_.wants_prefetch(rows::table::kv_event, 0);
    }

    /// Announces `for_each_head`. @return the place up to which that would not wait for the disk,
    /// which does not exist if it would at once; nothing if it would not at all
    [[nodiscard]] std::optional<change_place> prefetch_heads(const change_place& from) const;

    [[nodiscard]] bool contains(const change_place& at) const;

    using visitor = function_ref<bool(const change_place& at, const event_record& what)>;

    /// Visits the changes from `from` on, until the visitor returns false.
    void for_each(const change_place& from, visitor visit) const;

    /// Does the same without the values.
    void for_each_head(const change_place& from, visitor visit) const;

    /// Does the same with the stored sizes only.
    void for_each_size(
        const change_place& from, function_ref<bool(const change_place& at, std::size_t size)> visit
    ) const;

    using key_size_visitor =
        function_ref<bool(const change_place& at, bytes_view key, std::size_t size)>;

    /// Does the same with the keys and the stored sizes.
    void for_each_key_size(const change_place& from, key_size_visitor visit) const;

private:
    enum class part { head, all };

    void for_each(const change_place& from, part wanted, visitor visit) const;

    rows::write_buffer& rows_;
};

/// Returns the bytes of the change's row and of the row's key.
[[nodiscard]] std::size_t stored_size(const event_record& of);

/// The largest stored size of a put.
[[nodiscard]] std::size_t stored_put_size_max(std::size_t key_size, std::size_t value_size);

/// The hash by which the value of a key is compared and checked.
[[nodiscard]] std::uint64_t hash_value(bytes_view value);

} // namespace conclave::kv
