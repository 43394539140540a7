/// A `storage` opens its checkpoint, and has its rows proven.
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/state_check.hpp"
#include "server/daemon/damage_mark.hpp"
#include "server/daemon/history_copy.hpp"
#include "server/daemon/snapshot_installation.hpp"
#include "server/daemon/storage.hpp"
#include "server/disk/store/durable_directory.hpp"
#include "server/disk/store/memory_limit.hpp"

#include <conclave/log_line.hpp>

#include <limits>
#include <stdexcept>

namespace conclave {

namespace {

/// Freeing LMDB's heap unmaps the file, and all reads pay for that. Usual commits stay below this.
constexpr std::size_t kept_heap_size_max = std::size_t{96} << 20;

/// Such a checkpoint gets its checksums in less than a second, so no read is served without them.
constexpr std::size_t small_checkpoint_size_max = std::size_t{16} << 20;

[[noreturn]] void refuse_checkpoint(const store::store_error& why) {
    if (why.code == store::store_errc::damaged) {
        throw rows::corrupt_state{why.text};
    }
    throw std::runtime_error{why.text};
}

} // namespace

void storage::open_store(const std::filesystem::path& directory) {
    store::checkpoint_settings settings;
    settings.directory = directory;
    // Mapped pages are page cache, which the kernel takes back when it needs them (decision 4).
    settings.resident_size_max = std::numeric_limits<std::size_t>::max();
    settings.heap_size_max = kept_heap_size_max;
    settings.evicted_size_min = store::memory_limit() / 2;
    auto opened = store::checkpoint_store::open(settings);
    if (!opened) {
        refuse_checkpoint(opened.error());
    }
    store_ = *std::move(opened);
}

void storage::open_checkpoint() {
    const auto directory = std::filesystem::path{directory_->path()} / "checkpoint";
    settle_incoming_snapshot(files_, {directory, incoming_path(), directory_->log_path()});
    open_store(directory);
    const std::optional<bytes_view> row = tables().get(rows::table::meta, replica::history_key);
    if (row || store_->was_created()) {
        write_history_copy(directory, row.value_or(""));
    }
    const bool is_small = store_->used_size() <= small_checkpoint_size_max;
    // With checksums, a server that has no other copy may serve the sound rows beside known damage.
    const damage_mark mark{configured_.data_directory};
    const bool is_proven_first = store_->has_checksums()
                                     ? mark.is_set() && configured_.members.servers.size() > 1
                                     : mark.is_set() || is_small || store_->needs_proof();
    if (!is_proven_first) {
        return;
    }
    const auto at_once = [](std::uint64_t /*size*/) {
        return true;
    };
    auto proved = store_->scrub(at_once);
    proved = proved ? prove_rows(at_once) : proved;
    if (proved) {
        mark.clear();
    } else if (proved.error().is_fatal()) {
        refuse_checkpoint(proved.error());
    }
}

/// The next ordinary start removes the staging directory.
void storage::open_for_witness() {
    const auto damaged = std::filesystem::path{directory_->path()} / "checkpoint";
    const std::optional<bytes> history = read_history_copy(damaged);
    if (!history) {
        throw rows::corrupt_state{rows::table::meta, replica::history_key, "it has no copy"};
    }
    store::remove_staging(damaged);
    open_store(store::staging_of(damaged));
    if (!history->empty()) {
        rows::write_buffer rows{tables()};
        rows.put(rows::table::meta, replica::history_key, *history);
        if (const auto written = store_->commit(*rows.freeze()); !written) {
            refuse_checkpoint(written.error());
        }
        static_cast<void>(rows.release_frozen());
    }
}

result<void, store::store_error> storage::prove_rows(store::checkpoint_store::pacer pace) {
    const bool had_checksums = store_->has_checksums();
    const auto started = std::chrono::steady_clock::now();
    bool goes_on = true;
    auto proved = store_->prove_rows(
        [&](std::uint64_t size) { return goes_on = pace(size); },
        [](rows::table_reader& tables) { static_cast<void>(core::check_state(tables)); }
    );
    const auto took_ms =
        (std::chrono::steady_clock::now() - started) / std::chrono::milliseconds{1};
    if (proved) {
        log(log_level::info,
            "{} took_ms={}",
            had_checksums ? "the rows of the checkpoint match its digest" : "checksums complete",
            took_ms);
    } else if (goes_on && !proved.error().is_fatal()) {
        log(log_level::warning,
            "the checkpoint gets its checksums later: {}. Check the disk and its free space",
            proved.error().text);
    }
    return proved;
}

} // namespace conclave
