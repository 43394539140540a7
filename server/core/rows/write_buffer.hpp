/// The changes that were applied since the last checkpoint, in front of that checkpoint.
#pragma once

#include "server/core/rows/change_set.hpp"
#include "server/core/rows/tables.hpp"
#include "server/core/rows/tenant_keys.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <memory>
#include <optional>

namespace conclave::rows {

/// Reads look in the active changes, then in the frozen ones (a checkpoint is being written), then
/// in the base. Core thread only.
class write_buffer {
public:
    /// `hash_seed` should be random in production: see `change_set`. The base must outlive the
    /// buffer.
    explicit write_buffer(table_reader& base, std::uint64_t hash_seed = 0);

    /// The tables of one tenant, within `whole`. It reaches no row of another tenant. Sizes are
    /// those of `whole`, which must outlive it, and which alone is frozen. The rows of `default`
    /// are those of `whole` itself.
    write_buffer(write_buffer& whole, tenant_id tenant)
        : base_(whole.base_), whole_(&whole), tenant_(tenant) {}

    [[nodiscard]] bool is_of_tenant() const { return whole_ != nullptr; }

    [[nodiscard]] std::size_t key_size_max() const {
        return table_key_size_max - (is_of_tenant() ? tenant_prefix_size : 0);
    }

    /// A row and where it comes from: what is read from the base may be damaged.
    struct found_row {
        bytes_view value;
        bool is_buffered = false;
    };

    /// Views stay valid until the row is next written, those of frozen rows and of the base until
    /// `release_frozen`.
    [[nodiscard]] std::optional<found_row>
    find(table in, bytes_view key, value_part wanted = value_part::whole) const;

    /// `find` for those who do not ask where the row comes from.
    [[nodiscard]] std::optional<bytes_view>
    get(table in, bytes_view key, value_part wanted = value_part::whole) const;

    /// `value` must not be a view of the row itself; so in `insert` and `update`.
    void put(table in, bytes_view key, bytes_view value);

    /// `put` of a row that does not exist. Cheaper, and erasing it before the next checkpoint
    /// leaves nothing behind.
    void insert(table in, bytes_view key, bytes_view value);

    /// `put` of a row that exists. Cheaper.
    void update(table in, bytes_view key, bytes_view value);

    /// `insert` and `update` of a value that the caller writes into the returned memory, all of it
    /// and before the next call of this buffer. That spares a copy.
    [[nodiscard]] char* insert_space(table in, bytes_view key, std::size_t value_size);
    [[nodiscard]] char* update_space(table in, bytes_view key, std::size_t value_size);

    /// Returns the memory of a row's value for a change in place. `value` is what `find` has
    /// returned for that row. It is copied only by the first change after each `freeze`.
    [[nodiscard]] std::span<char> edit(table in, bytes_view key, bytes_view value);

    /// That row is likely to be inserted soon. In a large table its place is far from others, and
    /// waiting for the memory would take longer than the insertion itself.
    void expect_insert(table in, bytes_view key) const;

    /// See `table_reader`.
    [[nodiscard]] bool wants_prefetch(table in, std::size_t key_count) const {
        return base_.wants_prefetch(stored_table(in), key_count);
    }

    /// See `table_reader`. Empties the keys of the rows that this buffer has.
    key_marks
    prefetch(table in, std::span<bytes_view> keys, value_part wanted = value_part::whole) const;

    /// See `table_reader`.
    [[nodiscard]] std::optional<bytes_view> prefetch_scan(table in, const scan_part& next) const;

    /// See `table_reader`.
    void require_readable() const { base_.require_readable(); }

    /// See `table_reader`.
    [[nodiscard]] disk_turn& turn() const { return base_.turn(); }

    [[nodiscard]] bool has_fetched(fetch_ticket request) const {
        return base_.has_fetched(request);
    }

    /// The row may be missing already.
    void erase(table in, bytes_view key);

    /// Like `table_reader::scan`, over the merged state. The visitor must not write.
    void scan(
        table in, bytes_view prefix, function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const;

    /// `scan` of the rows whose key is not before `from`.
    void scan_from(
        table in,
        bytes_view prefix,
        bytes_view from,
        function_ref<bool(bytes_view key, bytes_view value)> visit,
        value_part wanted = value_part::whole
    ) const;

    /// Returns false to end the scan.
    using erased_visitor = function_ref<bool(bytes_view key)>;

    /// `scan_from` for callers that count their work. An erased row costs time until the next
    /// checkpoint, so `pass` gets its key.
    void scan_from(
        table in,
        bytes_view prefix,
        bytes_view from,
        function_ref<bool(bytes_view key, bytes_view value)> visit,
        erased_visitor pass,
        value_part wanted = value_part::whole
    ) const;

    /// Hands all active changes over to a checkpoint; they stay readable. Precondition: nothing is
    /// frozen. `wants_shrinking`: see `change_set`.
    [[nodiscard]] std::shared_ptr<const change_set> freeze(bool wants_shrinking = false);

    /// The frozen changes are durable in the base: moves the base on and forgets them.
    /// @return  them, because destroying a large set takes milliseconds that the core thread may
    /// not want to spend.
    std::shared_ptr<const change_set> release_frozen();

    /// The checkpoint failed: takes the frozen changes back under the active ones.
    void restore_frozen();

    [[nodiscard]] bool has_frozen() const { return frozen_ != nullptr; }

    [[nodiscard]] std::size_t active_size() const { return active().size(); }

    /// `active_size`, for the decision when to write a checkpoint. A later checkpoint rewrites
    /// fewer pages for each change, but the history of keys only grows at its end, and gains
    /// nothing by waiting in memory. So it counts more once it far outweighs those pages.
    [[nodiscard]] std::size_t weighted_size() const;

    [[nodiscard]] std::size_t frozen_size() const { return has_frozen() ? frozen_->size() : 0; }

    [[nodiscard]] std::size_t active_row_count() const { return active().row_count(); }

    [[nodiscard]] std::size_t active_scattered_count() const { return active().scattered_count(); }

private:
    [[nodiscard]] const change_set& active() const {
        return is_of_tenant() ? *whole_->active_ : *active_;
    }

    [[nodiscard]] table stored_table(table in) const {
        return is_of_tenant() ? facts_of(in).of_tenants : in;
    }

    [[nodiscard]] char*
    assign(table in, bytes_view key, std::size_t value_size, change_set::below state);

    // tenant_rows.cpp
    [[nodiscard]] key_marks
    prefetch_of_tenant(table in, std::span<bytes_view> keys, value_part wanted) const;
    [[nodiscard]] std::optional<bytes_view>
    prefetch_scan_of_tenant(table in, const scan_part& next) const;
    void scan_of_tenant(
        table in,
        bytes_view prefix,
        bytes_view from,
        function_ref<bool(bytes_view key, bytes_view value)> visit,
        erased_visitor pass,
        value_part wanted
    ) const;

    table_reader& base_;
    write_buffer* whole_ = nullptr; ///< if set, it has the changes, and this has none
    tenant_id tenant_;
    std::uint64_t hash_seed_ = 0;
    std::shared_ptr<change_set> active_;
    std::shared_ptr<change_set> frozen_;
};

} // namespace conclave::rows
