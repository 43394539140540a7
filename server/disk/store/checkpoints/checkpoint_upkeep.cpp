#include "server/disk/store/checkpoints/checkpoint_upkeep.hpp"

#include "server/disk/store/pages/page_size.hpp"
#include "server/disk/store/system/code_lock.hpp"
#include "server/disk/store/system/file_room.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <utility>

namespace conclave::store {

namespace {

constexpr std::uint64_t mebibyte = std::uint64_t{1} << 20U;

constexpr std::chrono::seconds calm_for_shrinking{2};

/// A pause between two bursts of writes should not cost a pass over the tables.
constexpr std::chrono::seconds calm_for_merging{60};

constexpr std::chrono::minutes delay_after_failure{5};
constexpr std::chrono::minutes delay_between_small_gains{30};

/// LMDB keeps each changed page on the heap until its commit.
constexpr std::size_t pages_per_merge = 8192;
constexpr std::size_t merges_per_commit = 16;

constexpr std::size_t copied_size_per_commit = 32 * mebibyte;
constexpr std::uint64_t unreleased_size_max = 8 * mebibyte;
constexpr std::uint64_t calm_heap_size_max = 32 * mebibyte;

/// A run needs free space for itself, and for the pages that merging it changes.
constexpr std::uint64_t room_for_runs = 1024 * mebibyte;

} // namespace

checkpoint_upkeep::checkpoint_upkeep(
    checkpoint_store& store, checkpoint_reserve& reserve, std::uint64_t memory_size
)
    : store_(store), reserve_(reserve), memory_size_(memory_size), measured_(store.measure()) {
    publish();
}

result<void, store_error> checkpoint_upkeep::commit(const rows::change_set& changes) {
    store_.close_replaced_files(); // under load, `on_idle` is never called
    lock_code_if_large();
    // Writes are also rare while they wait for a slow checkpoint, and then the next one is large.
    const bool is_large = changes.row_count() > pages_per_merge;
    const bool may_add_run = (is_large || !wants_no_runs()) && reserve_.room() >= room_for_runs;
    if (auto written = reserve_.commit(changes, may_add_run); !written) {
        store_.end_shrinking(); // the copy may have the space that is missing
        next_merge_ = next_shrinking_ = clock::now() + calm_for_shrinking;
        publish();
        return written;
    }
    row_count_ += changes.row_count();
    if (auto merged = merge(changes.row_count()); !merged) {
        if (merged.error().is_fatal()) {
            return merged;
        }
        if (clock::now() >= next_merge_) {
            log(log_level::warning, "runs cannot be merged now: {}", merged.error().text);
            next_merge_ = clock::now() + delay_after_failure;
        }
    }
    if (auto shrunk = shrink(changes); !shrunk) {
        if (shrunk.error().is_fatal()) {
            return shrunk;
        }
        log(log_level::warning,
            "the checkpoint keeps its size, and new data reuses its free pages: {}",
            shrunk.error().text);
        next_shrinking_ = clock::now() + delay_after_failure;
    }
    const file_use use = store_.measure();
    // One more commit lets the next checkpoint reuse these pages, instead of growing the file.
    if (store_.occupied_size() > use.table_size + unreleased_size_max) {
        if (auto released = store_.release_freed_pages();
            !released && released.error().is_fatal()) {
            return released;
        }
    }
    const bool will_merge = use.has_runs && wants_no_runs();
    if (calm_.load() >= calm_for_shrinking && use.heap_size > calm_heap_size_max && !will_merge) {
        store_.release_heap();
    }
    reserve_.measure();
    measured_ = store_.measure();
    publish();
    return {};
}

void checkpoint_upkeep::on_idle() {
    store_.close_replaced_files();
    reserve_.replenish();
    lock_code_if_large();
    publish();
}

/// A small server would triple its resident size, and its data evicts nothing.
void checkpoint_upkeep::lock_code_if_large() {
    if (measured_.size < memory_size_ / 4 || std::exchange(has_locked_code_, true)) {
        return;
    }
    const locked_code locked = lock_code();
    if (locked.refused_size == 0) {
        log(log_level::info, "code locked in memory size_bytes={}", locked.size);
    } else {
        log(log_level::warning,
            "{} bytes of code cannot be locked in memory, so the large checkpoint may evict them, "
            "and a disk that stalls can then stop this server. Raise the limit of locked memory "
            "(LimitMEMLOCK, ulimit -l) to 64 MiB",
            locked.refused_size);
    }
}

bool checkpoint_upkeep::wants_no_runs() const {
    return calm_.load() >= calm_for_merging;
}

bool checkpoint_upkeep::wants_commit() const {
    return (has_runs_ && wants_no_runs()) || (has_waste_ && calm_.load() >= calm_for_shrinking);
}

result<void, store_error> checkpoint_upkeep::merge(std::size_t new_row_count) {
    // Merging frees space, but only for a later commit.
    const std::size_t affordable_pages = reserve_.room() / standard_page_size / 4;
    const bool is_short = affordable_pages < merges_per_commit * pages_per_merge;
    const std::size_t page_count = std::clamp<std::size_t>(affordable_pages, 16, pages_per_merge);
    // In a huge table each row has a page of its own. Merging must keep up, or runs are switched
    // off.
    const std::size_t count_max = is_short
                                      ? 1
                                      : std::min(
                                            merges_per_commit + new_row_count / pages_per_merge,
                                            affordable_pages / pages_per_merge
                                        );
    for (std::size_t count = 0; count < count_max; ++count) {
        const file_use use = store_.measure();
        if (!use.has_too_many_runs && !(use.has_runs && wants_no_runs() && count < 2)) {
            break;
        }
        if (auto merged = store_.merge(page_count, reserve_.table_size_max()); !merged) {
            return merged;
        }
    }
    return {};
}

/// Steady writes need up to three times the tables in free pages, and would take them again.
bool checkpoint_upkeep::is_wasteful(const file_use& use, bool is_calm) const {
    const std::uint64_t free = use.size - std::min(use.size, use.table_size);
    const bool takes_small_gain = is_calm && clock::now() >= next_small_gain_;
    const std::uint64_t free_max = (takes_small_gain ? use.table_size / 2 : 4 * use.table_size) +
                                   (is_calm ? 8 : 256) * mebibyte;
    return free > free_max && clock::now() >= next_shrinking_;
}

/// LMDB does not count the empty space inside of pages. Only a recent copy is known to have little:
/// each row that has changed since adds about a page at most.
bool checkpoint_upkeep::may_gain_from_copy(const file_use& use) const {
    const std::uint64_t emptied_size_max =
        rows_before_file_ ? (row_count_ - *rows_before_file_) * standard_page_size : use.table_size;
    const std::uint64_t size_min = use.table_size - std::min(use.table_size, emptied_size_max);
    return use.size > size_min + size_min / 8 + mebibyte / 4;
}

/// The copy must not take the space that the log and the checkpoint need in the meantime.
bool checkpoint_upkeep::has_room_for_copy(const file_use& use) const {
    const std::uint64_t missing =
        use.table_size - std::min(use.table_size, store_.copied_size().value_or(0));
    const std::uint64_t needed = missing + missing / 4 + 64 * mebibyte;
    return free_size_of(store_.directory()).value_or(needed) >= needed;
}

result<void, store_error> checkpoint_upkeep::shrink(const rows::change_set& changes) {
    const file_use use = store_.measure();
    const bool is_due = changes.wants_shrinking()
                            ? may_gain_from_copy(use)
                            : is_wasteful(use, calm_.load() >= calm_for_shrinking);
    if (!is_due && !store_.copied_size()) {
        return {};
    }
    if (!has_room_for_copy(use)) {
        store_.end_shrinking();
        return unexpected{store_error{store_errc::disk_full, "its disk has no room for a copy"}};
    }
    if (!store_.copied_size()) {
        rows_before_copy_ = row_count_;
    }
    // New rows may be added after those that are copied, and the copy must overtake them.
    result<bool, store_error> is_replaced = false;
    for (std::size_t left = copied_size_per_commit + changes.size();
         left != 0 && is_replaced && !*is_replaced;) {
        // A part is on the heap, but a small rest is not worth a commit of its own.
        const std::size_t part =
            left < copied_size_per_commit * 5 / 4 ? left : copied_size_per_commit;
        is_replaced = store_.shrink(part);
        left -= part;
    }
    if (!is_replaced) {
        return unexpected{is_replaced.error()};
    }
    if (*is_replaced) {
        reserve_.on_file_replaced();
        rows_before_file_ = rows_before_copy_;
        next_small_gain_ = clock::now() + delay_between_small_gains;
        log(log_level::info,
            "checkpoint shrunk size_bytes_before={} size_bytes={}",
            use.size,
            store_.used_size());
    }
    return {};
}

void checkpoint_upkeep::publish() {
    const bool has_much_heap =
        measured_.heap_size > calm_heap_size_max && clock::now() >= next_merge_;
    is_shrinking_ = store_.copied_size().has_value();
    has_runs_ = measured_.has_runs && clock::now() >= next_merge_;
    has_waste_ = is_shrinking_ || is_wasteful(measured_, true) || has_much_heap;
}

} // namespace conclave::store
