/// The newest durable checkpoint as the tree reads it.
#pragma once

#include "server/core/rows/tables.hpp"
#include "server/disk/store/checkpoint_settings.hpp"
#include "server/disk/store/environment.hpp"
#include "server/disk/store/recent_rows.hpp"
#include "server/disk/store/resident_windows.hpp"
#include "server/disk/store/row_prefetcher.hpp"
#include "server/disk/store/scan_readahead.hpp"

namespace conclave::store {

/// One long-lived reading transaction: a view of the tables at one zxid, without a copy and without
/// a lock.
///
/// Views point into the memory map; they stay valid until `refresh`, also when `trim_resident`
/// unmapped their page: the next access maps it again. Damage that shows while reading is thrown as
/// `rows::corrupt_state`: a tree with missing rows must not be served.
///
/// Owner: the checkpoint store; core thread only.
class checkpoint_reader final : public rows::table_reader {
public:
    checkpoint_reader(std::shared_ptr<environment> in, const checkpoint_settings& settings)
        : environment_(std::move(in))
        , resident_size_max_(settings.resident_size_max)
        , heap_size_max_(settings.heap_size_max)
        , prefetcher_(settings, current_requester()) {}

    /// Begins to read the newest commit. To be called before anything else, and after `end`.
    [[nodiscard]] result<void, store_error> begin();

    [[nodiscard]] std::optional<bytes_view> get(rows::table in, bytes_view key) const override;

    /// The visitor may read, also with `get` and `scan` of this reader; it must not refresh.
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

    [[nodiscard]] bool wants_prefetch(rows::table in, std::size_t key_count) const override {
        return prefetcher_.is_worthwhile(in, key_count);
    }

    rows::key_marks prefetch(
        rows::table in, std::span<const bytes_view> keys, rows::value_part wanted
    ) const override;

    [[nodiscard]] std::optional<bytes_view>
    prefetch_scan(rows::table in, const rows::scan_part& next) const override {
        return prefetcher_.prefetch_scan(in, next, recent_);
    }

    [[nodiscard]] bool is_queued_for_disk(rows::requester client) const override {
        return prefetcher_.is_queued(client);
    }

    /// See `row_prefetcher::use`.
    void use(page_fetcher* fetcher) { prefetcher_.use(fetcher); }

    /// For a tool that reads all rows and may wait for the disk. Each `get` begins at the root, so
    /// that it meets damage in the upper pages. Scans and `prefetch` ask the kernel for pages.
    void read_offline() { is_offline_ = true; }

    /// Also gives memory back: resident pages, and after a large commit the heap pages of LMDB.
    /// Moves to the file that has replaced the one of the last view.
    /// Precondition: no commit is running.
    void refresh() override;

    /// Ends the transaction, so that the environment can be reopened; `begin` starts a new one.
    void end() {
        prefetcher_.forget_file();
        history_cursor_.reset();
        transaction_.reset();
    }

    /// Unmaps the file's resident pages if more than `limit` octets of them may be resident. They
    /// stay in the page cache; touching one again costs a page fault of 2 to 5 us instead of a read
    /// of 1 us, and a trim of 64 MiB about 1 ms. Cheap enough to be called every time around a
    /// loop: below the limit it compares two numbers.
    void trim_resident(std::size_t limit);

    /// The format of the rows that it returns.
    [[nodiscard]] std::int32_t row_format() const;

    /// An upper bound of the resident bytes that this reader caused, without prefetching.
    [[nodiscard]] std::size_t resident_size() const;

private:
    [[nodiscard]] std::optional<run_entry> find_in_runs(rows::table in, bytes_view key) const;
    [[nodiscard]] std::optional<run_entry> find_in_table(rows::table in, bytes_view key) const;
    [[nodiscard]] std::optional<run_entry>
    seek(const cursor& with, rows::table in, bytes_view key) const;
    void observe_environment();
    void reopen();

    std::shared_ptr<environment> environment_;
    std::size_t resident_size_max_;
    std::size_t heap_size_max_;
    bool is_offline_ = false;
    mutable row_prefetcher prefetcher_;
    transaction transaction_;
    mutable cursor history_cursor_; ///< at the last row of `kv_event` that `get` found, or null
    mutable recent_rows recent_;
    mutable scan_readahead readahead_;    ///< kept, because long scans come in parts
    std::shared_ptr<const run_set> runs_; ///< of that transaction; null: none
    mutable resident_windows touched_;
    mutable std::size_t read_count_ = 0; ///< since the last trim
    std::size_t branch_page_count_ = 0;
};

} // namespace conclave::store
