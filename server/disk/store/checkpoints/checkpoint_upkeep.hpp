/// Decides when the checkpoint merges its runs, and when it returns space and memory.
#pragma once

#include "server/disk/store/checkpoints/checkpoint_reserve.hpp"
#include "server/disk/store/checkpoints/checkpoint_store.hpp"
#include "server/disk/store/system/memory_limit.hpp"

#include <atomic>
#include <chrono>
#include <optional>

namespace conclave::store {

/// Commits through the reserve, and adds a bounded amount of such work to each commit. Work that is
/// not urgent waits until writes are rare: under load, free pages are reused and runs save writes.
///
/// Threads: `commit` and `on_idle` on the checkpoint thread, all others on any.
class checkpoint_upkeep {
public:
    /// Store and reserve must outlive this, and no commit may be running.
    checkpoint_upkeep(
        checkpoint_store& store,
        checkpoint_reserve& reserve,
        std::uint64_t memory_size = memory_limit()
    );

    /// See `checkpoint_store::commit`. The other work fails it only with a fatal error.
    [[nodiscard]] result<void, store_error> commit(const rows::change_set& changes);

    /// To be called about twice a second.
    void on_idle();

    /// Writes have been rare for that long; zero while they are not.
    void set_calm(std::chrono::milliseconds since) { calm_ = since; }

    /// True if a commit is wanted now, even without changes.
    [[nodiscard]] bool wants_commit() const;

    /// True if the last commit has left a smaller file unfinished.
    [[nodiscard]] bool is_shrinking() const { return is_shrinking_; }

private:
    using clock = std::chrono::steady_clock;

    void lock_code_if_large();
    [[nodiscard]] bool wants_no_runs() const;
    [[nodiscard]] result<void, store_error> merge(std::size_t new_row_count);
    [[nodiscard]] result<void, store_error> shrink(const rows::change_set& changes);
    [[nodiscard]] bool is_wasteful(const file_use& use, bool is_calm) const;
    [[nodiscard]] bool may_gain_from_copy(const file_use& use) const;
    [[nodiscard]] bool has_room_for_copy(const file_use& use) const;
    void publish();

    checkpoint_store& store_;
    checkpoint_reserve& reserve_;
    std::uint64_t memory_size_;
    bool has_locked_code_ = false;
    file_use measured_;            ///< after the last commit
    clock::time_point next_merge_; ///< of its own accord; later after a failure
    clock::time_point next_shrinking_;
    clock::time_point next_small_gain_;
    std::uint64_t row_count_ = 0;                   ///< of all commits
    std::uint64_t rows_before_copy_ = 0;            ///< that count when the latest copy began
    std::optional<std::uint64_t> rows_before_file_; ///< the same, of the latest finished copy

    std::atomic<std::chrono::milliseconds> calm_{};
    std::atomic<bool> is_shrinking_ = false;
    std::atomic<bool> has_runs_ = false;
    std::atomic<bool> has_waste_ = false; ///< of space or of memory
};

} // namespace conclave::store
