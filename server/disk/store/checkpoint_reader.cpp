#include "server/disk/store/checkpoint_reader.hpp"

#include "server/core/rows/corrupt_state.hpp"
#include "server/disk/store/leaf_readahead.hpp"
#include "server/disk/store/run_set.hpp"

#include <conclave/assert.hpp>
#include <conclave/log_line.hpp>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace conclave::store {

namespace {

[[noreturn]] void stop_for(const store_error& reason) {
    log(log_level::error, "server stopped reason={} {}", name(reason.code), reason.text);
    std::abort();
}

/// A tree with missing rows must not be served. Anything but damage is a bug or an exhausted
/// system.
[[noreturn]] void fail_read(const environment& in, rows::table from, bytes_view key, int code) {
    const store_error reason = in.explain("read", code);
    if (reason.code == store_errc::damaged) {
        throw rows::corrupt_state{from, key, reason.text};
    }
    stop_for(reason);
}

} // namespace

result<void, store_error> checkpoint_reader::begin() {
    while (std::shared_ptr<environment> next = environment_->successor()) {
        environment_ = std::move(next);
    }
    auto begun = environment_->begin_read();
    if (!begun) {
        return unexpected{begun.error()};
    }
    transaction_ = std::move(*begun);
    return catching_damage(*environment_, [&] { observe_environment(); });
}

void checkpoint_reader::observe_environment() {
    recent_.clear();
    runs_ = run_set::of(*environment_, transaction_.get());
    prefetcher_.observe(*environment_, transaction_.get(), runs_.get());
    touched_.cover(environment_->map_begin(), environment_->used_size());
    branch_page_count_ = 0;
    for (const rows::table each : all_tables) {
        MDB_stat statistics{};
        if (environment_->has_database(each) &&
            mdb_stat(transaction_.get(), environment_->database(each), &statistics) ==
                MDB_SUCCESS) {
            branch_page_count_ += statistics.ms_branch_pages;
        }
    }
}

std::optional<run_entry> checkpoint_reader::find_in_runs(rows::table in, bytes_view key) const {
    return runs_ != nullptr ? runs_->find(*environment_, transaction_.get(), in, key)
                            : std::nullopt;
}

/// The values of a list are often adjacent in the history, and LMDB looks in the page of a cursor
/// before it searches the tree.
std::optional<run_entry> checkpoint_reader::find_in_table(rows::table in, bytes_view key) const {
    const bool is_history = in == rows::table::kv_event;
    cursor position = is_history ? std::exchange(history_cursor_, nullptr) : nullptr;
    std::optional<run_entry> found;
    if (position != nullptr && !prefetcher_.is_cautious()) { // or its page may be on disk
        found = seek(position, in, key);
    }
    // Also after a miss: a damaged key in the cursor's page must not hide the rows of other pages.
    if (!found) {
        MDB_cursor* raw = nullptr;
        if (const int code = mdb_cursor_open(transaction_.get(), environment_->database(in), &raw);
            code != MDB_SUCCESS) {
            fail_read(*environment_, in, key, code);
        }
        position.reset(raw);
        found = seek(position, in, key);
    }
    if (found && is_history && !is_offline_) {
        history_cursor_ = std::move(position);
    }
    return found;
}

std::optional<run_entry>
checkpoint_reader::seek(const cursor& with, rows::table in, bytes_view key) const {
    MDB_val stored_key = value_of(key);
    MDB_val value{};
    const int code =
        guarded([&] { return mdb_cursor_get(with.get(), &stored_key, &value, MDB_SET_KEY); });
    if (code != MDB_SUCCESS && code != MDB_NOTFOUND) {
        fail_read(*environment_, in, key, code);
    }
    return code == MDB_SUCCESS ? std::optional{run_entry{view_of(stored_key), view_of(value)}}
                               : std::nullopt;
}

std::optional<bytes_view> checkpoint_reader::get(rows::table in, bytes_view key) const {
    CONCLAVE_ASSERT(!key.empty());
    if (!environment_->has_database(in)) {
        return std::nullopt;
    }
    const bool is_large = prefetcher_.is_large(in);
    if (const std::optional<bytes_view> known = is_large ? recent_.find(in, key) : std::nullopt) {
        return known;
    }
    std::optional<run_entry> found = find_in_runs(in, key);
    if (!found) {
        found = find_in_table(in, key);
    }
    if (!found || !found->value) {
        return std::nullopt;
    }
    ++read_count_;
    touched_.touch(found->value->data(), found->value->size());
    if (is_large) {
        recent_.remember(in, found->key, *found->value);
    }
    return found->value;
}

rows::key_marks checkpoint_reader::prefetch(
    rows::table in, std::span<const bytes_view> keys, rows::value_part wanted
) const {
    if (is_offline_) {
        leaf_readahead leaves{*environment_, transaction_.get()};
        for (const bytes_view key : keys) {
            if (!key.empty() && environment_->has_database(in)) {
                leaves.expect(in, key);
            }
        }
        return {};
    }
    std::array<bytes_view, rows::prefetch_count_max> unknown;
    for (std::size_t index = 0; index < keys.size(); ++index) {
        // While pages are missing, that of a row that was read long ago may be one of them.
        const bool is_known = !prefetcher_.is_cautious() && recent_.may_have(in, keys[index]);
        unknown.at(index) = is_known ? bytes_view{} : keys[index];
    }
    return prefetcher_.prefetch(in, {unknown.data(), keys.size()}, wanted, recent_);
}

void checkpoint_reader::scan(
    rows::table in, bytes_view prefix, function_ref<bool(bytes_view key, bytes_view value)> visit
) const {
    scan_from(in, prefix, prefix, visit);
}

void checkpoint_reader::scan_from(
    rows::table in,
    bytes_view prefix,
    bytes_view from,
    function_ref<bool(bytes_view key, bytes_view value)> visit
) const {
    if (!environment_->has_database(in)) {
        return;
    }
    const bytes_view first = std::max(prefix, from);
    MDB_cursor* raw = nullptr;
    int code = mdb_cursor_open(transaction_.get(), environment_->database(in), &raw);
    if (code != MDB_SUCCESS) {
        fail_read(*environment_, in, prefix, code);
    }
    const cursor rows{raw};
    MDB_val key = value_of(first);
    MDB_val value{};
    const auto move = [&](MDB_cursor_op where) {
        return guarded([&] { return mdb_cursor_get(raw, &key, &value, where); });
    };
    code = move(first.empty() ? MDB_FIRST : MDB_SET_RANGE);
    bool is_first = true;
    while (code == MDB_SUCCESS && view_of(key).starts_with(prefix)) {
        ++read_count_;
        readahead_.on_row(
            *environment_, transaction_.get(), in, view_of(key), std::exchange(is_first, false)
        );
        touched_.touch(view_of(value).data(), value.mv_size);
        const std::optional<run_entry> newer = find_in_runs(in, view_of(key));
        const bytes_view newest = newer ? newer->value.value_or("") : view_of(value);
        touched_.touch(newest.data(), newest.size());
        if (is_offline_) {
            scan_readahead::on_value(*environment_, newest);
        }
        if (!is_row_of_runs(in, view_of(key)) && !visit(view_of(key), newest)) {
            return;
        }
        code = move(MDB_NEXT);
    }
    if (code != MDB_SUCCESS && code != MDB_NOTFOUND) {
        fail_read(*environment_, in, prefix, code);
    }
}

void checkpoint_reader::refresh() {
    CONCLAVE_ASSERT(!environment_->use().is_writing);
    environment_->review_readahead();
    if (environment_->successor() != nullptr) {
        end();
        if (auto begun = begin(); !begun) {
            stop_for(begun.error());
        }
    } else if (environment_->should_reopen(heap_size_max_)) {
        reopen();
    } else {
        history_cursor_.reset();
        mdb_txn_reset(transaction_.get());
        if (const int code = mdb_txn_renew(transaction_.get()); code != MDB_SUCCESS) {
            stop_for(environment_->explain("read", code));
        }
        observe_environment();
    }
    // What was counted before is out of date: the commit emptied the page table as it went along.
    if (environment_->used_size() > resident_size_max_) {
        trim_resident(0);
    }
}

void checkpoint_reader::reopen() {
    end();
    if (auto reopened = environment_->reopen(environment_->map_size()); !reopened) {
        stop_for(reopened.error());
    }
    if (auto begun = begin(); !begun) {
        stop_for(begun.error());
    }
}

std::int32_t checkpoint_reader::row_format() const {
    return runs_ != nullptr ? runs_->list.row_format : environment_->format_in(transaction_.get());
}

std::size_t checkpoint_reader::resident_size() const {
    // Each read goes through one path of upper pages, and each of these may have mapped a window of
    // its own. The reads of one leaf share their path.
    const std::size_t leaf_count_max =
        touched_.count() * resident_windows::window_size / environment_->page_size();
    const std::size_t upper_windows = std::min({read_count_, leaf_count_max, branch_page_count_});
    return (touched_.count() + upper_windows) * resident_windows::window_size;
}

void checkpoint_reader::trim_resident(std::size_t limit) {
    if (resident_size() > limit) {
        environment_->drop_resident();
        history_cursor_.reset();
        touched_.clear();
        read_count_ = 0;
    }
}

} // namespace conclave::store
