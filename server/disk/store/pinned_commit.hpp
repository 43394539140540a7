/// One commit, for as long as it is read. Private to server/disk/store.
#pragma once

#include "server/disk/store/environment.hpp"
#include "server/disk/store/recent_rows.hpp"
#include "server/disk/store/table_cursor.hpp"

#include <bitset>
#include <memory>
#include <optional>

namespace conclave::store {

/// All reads of rows go through it, and are verified. LMDB only keeps the pages from being reused.
/// Views point into the map, and are valid while it lives. Reads throw `damaged_file`.
///
/// One thread at a time, any thread. The environment must outlive it.
class pinned_commit {
public:
    /// Pins the newest commit.
    [[nodiscard]] static result<std::unique_ptr<pinned_commit>, store_error> of(environment& in);

    pinned_commit(const pinned_commit&) = delete;
    pinned_commit& operator=(const pinned_commit&) = delete;
    ~pinned_commit() = default;

    [[nodiscard]] environment& file() const { return environment_; }

    [[nodiscard]] const commit_layout& layout() const { return *layout_; }

    [[nodiscard]] const checked_pages& pages() const { return pages_; }

    [[nodiscard]] table_cursor cursor(rows::table in) const {
        return {pages_, layout_->tree_of(in), owners_, in};
    }

    /// Reads the table itself, without the runs.
    [[nodiscard]] std::optional<bytes_view>
    get(rows::table in, bytes_view key, rows::value_part wanted = rows::value_part::whole) const;

    /// Returns the number in row `format_version_key`.
    [[nodiscard]] std::int32_t format() const;

    /// From now on, a second `get` of a row of the table does not search again.
    void remember_rows_of(rows::table in) { remembered_.set(static_cast<std::size_t>(in)); }

    /// An unverified search has found the row. Starts to load what `get` will verify.
    void expect(rows::table in, const stored_row& found, row_place at) const;

    /// True if `get` probably knows where the row is.
    [[nodiscard]] bool knows(rows::table in, bytes_view key) const {
        return recent_.find(recent_rows::hash_of(in, key)).has_value();
    }

    /// The next `get` of a change does not look at the page of the last one, which may be on disk.
    void forget_last_change() const { last_change_ = {}; }

private:
    pinned_commit(environment& in, environment::pin held);

    environment& environment_;
    environment::pin pin_;
    std::shared_ptr<const commit_layout> layout_;
    checked_pages pages_;
    std::bitset<rows::table_count> remembered_;
    mutable page_owners owners_;
    mutable recent_rows recent_;
    mutable row_place last_change_; ///< the values of a list are often adjacent in `kv_event`
};

} // namespace conclave::store
