/// The newest durable checkpoint as the tree reads it.
#pragma once

#include "server/core/rows/tables.hpp"
#include "server/disk/store/checkpoint_settings.hpp"
#include "server/disk/store/database/pinned_commit.hpp"
#include "server/disk/store/readahead/scan_readahead.hpp"
#include "server/disk/store/reading/row_prefetcher.hpp"
#include "server/disk/store/system/resident_windows.hpp"

#include <functional>

namespace conclave::store {

/// A view of the tables and the runs at one zxid, without a copy and without a lock.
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
        , prefetcher_(settings, turn()) {}

    /// Begins to read the newest commit. To be called before anything else, and after `end`.
    [[nodiscard]] result<void, store_error> begin();

    [[nodiscard]] std::optional<bytes_view> get(rows::table in, bytes_view key) const override {
        return get_part(in, key, rows::value_part::whole);
    }

    [[nodiscard]] std::optional<bytes_view>
    get_part(rows::table in, bytes_view key, rows::value_part wanted) const override;

    /// The visitor may read, also with `get` and `scan` of this reader; it must not refresh.
    void scan(
        rows::table in,
        bytes_view prefix,
        function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const override {
        scan_parts(in, prefix, prefix, rows::value_part::whole, visit);
    }

    void scan_from(
        rows::table in,
        bytes_view prefix,
        bytes_view from,
        function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const override {
        scan_parts(in, prefix, from, rows::value_part::whole, visit);
    }

    void scan_parts(
        rows::table in,
        bytes_view prefix,
        bytes_view from,
        rows::value_part wanted,
        function_ref<bool(bytes_view key, bytes_view value)> visit
    ) const override;

    void require_readable() const override { commit_->pages().require_readable(); }

    [[nodiscard]] std::uint64_t size_of(rows::table which) const override {
        return commit_->layout().tree_of(which).page_count * commit_->pages().page_size;
    }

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

    [[nodiscard]] bool has_fetched(rows::fetch_ticket request) const override {
        return prefetcher_.has_fetched(request);
    }

    /// See `row_prefetcher::use`.
    void use(page_fetcher* fetcher) { prefetcher_.use(fetcher); }

    /// For a thread that reads all rows and may wait for the disk: scans and `prefetch` ask the
    /// kernel for pages.
    /// `after_row` gets the bytes of each row that a scan passes. It may wait, or throw.
    void read_offline(std::function<void(std::size_t size)> after_row = nullptr) {
        is_offline_ = true;
        after_row_ = std::move(after_row);
    }

    /// See `store::verify_order`.
    void verify_order() const;

    /// Also gives memory back: resident pages, and after a large commit the heap pages of LMDB.
    /// Moves to the file that has replaced the one of the last view.
    /// Precondition: no commit is running.
    void refresh() override;

    /// Releases the commit, so that the environment can be reopened.
    void end() {
        prefetcher_.forget_file();
        commit_.reset();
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
    [[nodiscard]] std::optional<stored_row>
    find(rows::table in, bytes_view key, rows::value_part wanted, row_place guess) const;

    std::shared_ptr<environment> environment_;
    std::size_t resident_size_max_;
    std::size_t heap_size_max_;
    bool is_offline_ = false;
    std::function<void(std::size_t)> after_row_;
    mutable row_prefetcher prefetcher_;
    std::unique_ptr<pinned_commit> commit_;
    mutable recent_rows recent_;
    mutable scan_readahead readahead_;    ///< kept, because long scans come in parts
    std::shared_ptr<const run_set> runs_; ///< of that commit; null: none
    mutable resident_windows touched_;
    mutable std::size_t read_count_ = 0; ///< since the last trim
    std::size_t branch_page_count_ = 0;
};

} // namespace conclave::store
