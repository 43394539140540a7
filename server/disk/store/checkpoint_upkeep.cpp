#include "server/disk/store/checkpoint_upkeep.hpp"

#include "server/disk/store/file_room.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>

namespace conclave::store {

namespace {

constexpr std::uint64_t mebibyte = std::uint64_t{1} << 20U;

constexpr std::chrono::seconds calm_for_shrinking{2};

/// A pause between two bursts of writes should not cost a pass over the tables.
constexpr std::chrono::seconds calm_for_merging{60};

constexpr std::chrono::minutes delay_after_failure{5};

/// LMDB keeps each changed page on the heap until its commit.
constexpr std::size_t pages_per_merge = 8192;
constexpr int merges_per_commit_max = 16;

constexpr std::size_t copied_size_per_commit = 32 * mebibyte;
constexpr std::uint64_t calm_heap_size_max = 16 * mebibyte;

/// A run needs free space for itself, and for the pages that merging it changes.
constexpr std::uint64_t room_for_runs = 1024 * mebibyte;

/// Copying costs about as much as the tables are large, so more than that must be gained. Commits
/// need free pages, and under load they would take them again at once.
bool is_wasteful(const file_use& use, bool is_calm) {
    const std::uint64_t free = use.size - std::min(use.size, use.table_size);
    return is_calm ? free > use.table_size / 2 + 8 * mebibyte
                   : free > 3 * use.table_size + 256 * mebibyte;
}

} // namespace

checkpoint_upkeep::checkpoint_upkeep(checkpoint_store& store, checkpoint_reserve& reserve)
    : store_(store), reserve_(reserve) {
    publish();
}

result<void, store_error> checkpoint_upkeep::commit(const rows::change_set& changes) {
    store_.close_replaced_files(); // under load, `on_idle` is never called
    const bool may_add_run = may_add_runs_ && reserve_.room() >= room_for_runs;
    result<void, store_error> done = reserve_.commit(changes, may_add_run);
    if (!done) {
        next_attempt_ = clock::now() + calm_for_shrinking;
        publish();
        return done;
    }
    done = merge();
    if (done || !done.error().is_fatal()) {
        const result<void, store_error> shrunk = shrink(changes.wants_shrinking());
        done = shrunk ? done : shrunk;
    }
    if (!done && done.error().is_fatal()) {
        return done;
    }
    if (!done && clock::now() >= next_attempt_) {
        log(log_level::warning,
            "the checkpoint takes more space than it needs, and the next attempt to change that "
            "comes later: {}",
            done.error().text);
        next_attempt_ = clock::now() + delay_after_failure;
    }
    if (calm_.load() >= calm_for_shrinking && store_.measure().heap_size > calm_heap_size_max) {
        store_.release_heap();
    }
    reserve_.measure();
    publish();
    return {};
}

void checkpoint_upkeep::on_idle() {
    store_.close_replaced_files();
    reserve_.replenish();
    if (next_attempt_ != clock::time_point{} && clock::now() >= next_attempt_) {
        next_attempt_ = {};
        has_waste_ = true; // the next commit measures again
    }
}

bool checkpoint_upkeep::wants_no_runs() const {
    return !may_add_runs_ || calm_.load() >= calm_for_merging;
}

bool checkpoint_upkeep::wants_commit() const {
    return (has_runs_ && wants_no_runs()) || (has_waste_ && calm_.load() >= calm_for_shrinking);
}

result<void, store_error> checkpoint_upkeep::merge() {
    // Merging frees space, but only for a later commit.
    const std::size_t affordable_pages = reserve_.room() / 4096 / 4;
    const bool is_short = affordable_pages < merges_per_commit_max * pages_per_merge;
    for (int count = 0; count < (is_short ? 1 : merges_per_commit_max); ++count) {
        const file_use use = store_.measure();
        if (!use.has_too_many_runs && !(use.has_runs && wants_no_runs() && count < 2)) {
            break;
        }
        if (auto merged =
                store_.merge(std::clamp<std::size_t>(affordable_pages, 16, pages_per_merge));
            !merged) {
            return merged;
        }
    }
    return {};
}

/// The copy must not take the space that the log and the checkpoint need in the meantime.
bool checkpoint_upkeep::has_room_for_copy(const file_use& use) const {
    const std::uint64_t missing =
        use.table_size - std::min(use.table_size, store_.copied_size().value_or(0));
    const std::uint64_t needed = missing + missing / 4 + 64 * mebibyte;
    return free_size_of(store_.directory()).value_or(needed) >= needed;
}

result<void, store_error> checkpoint_upkeep::shrink(bool is_asked_for) {
    const file_use use = store_.measure();
    const bool is_due = is_asked_for ? use.size > use.table_size + use.table_size / 8 + mebibyte / 4
                                     : clock::now() >= next_attempt_ &&
                                           is_wasteful(use, calm_.load() >= calm_for_shrinking);
    if (!is_due && !store_.copied_size()) {
        return {};
    }
    for (bool continues = true; continues; continues = is_asked_for) {
        if (!has_room_for_copy(use)) {
            store_.end_shrinking();
            return unexpected{store_error{
                store_errc::disk_full,
                "its disk has no room for a copy of the data. New data reuses the free pages"}};
        }
        const result<bool, store_error> is_replaced = store_.shrink(copied_size_per_commit);
        if (!is_replaced) {
            return unexpected{is_replaced.error()};
        }
        if (*is_replaced) {
            reserve_.on_file_replaced();
            log(log_level::info,
                "checkpoint shrunk size_bytes_before={} size_bytes={}",
                use.size,
                store_.used_size());
            break;
        }
    }
    return {};
}

void checkpoint_upkeep::publish() {
    const file_use use = store_.measure();
    const bool may_try = clock::now() >= next_attempt_;
    has_runs_ = may_try && use.has_runs;
    has_waste_ = may_try && (store_.copied_size() || is_wasteful(use, true) ||
                             use.heap_size > calm_heap_size_max);
}

bool merge_all_runs(checkpoint_store& store, std::chrono::milliseconds patience) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (store.measure().has_runs) {
        store.reader().refresh(); // its view would keep the pages that merging frees
        if (std::chrono::steady_clock::now() >= deadline || !store.merge(pages_per_merge)) {
            return false;
        }
    }
    return true;
}

} // namespace conclave::store
