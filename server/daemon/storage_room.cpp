/// A `storage` makes room for a new copy of the data (docs/repair.md).
#include "server/daemon/storage.hpp"
#include "server/disk/store/file_room.hpp"

#include <thread>

namespace conclave {

bool storage::receives_snapshot() const {
    return std::chrono::steady_clock::now() < receives_snapshot_until_.load();
}

void storage::make_room_for_snapshot(std::uint64_t size) {
    using namespace std::chrono_literals;
    if (!receives_snapshot()) {
        snapshot_lacks_room_ = false;
    }
    receives_snapshot_until_ = std::chrono::steady_clock::now() + 5s;
    const std::string& folder = directory_->path();
    const auto is_short = [&] {
        return files_.free_size(folder) < size;
    };
    if (!is_short()) {
        return;
    }
    if (log_->has_old_segments() && store::is_on_same_device(folder, log_path()) &&
        !snapshot_lacks_room_.exchange(true)) {
        log_->purge(log_needed_from_, 0);
        // The log's threads remove the files. The leader would give up during a longer wait.
        const auto end = std::chrono::steady_clock::now() + 500ms;
        while (is_short() && std::chrono::steady_clock::now() < end) {
            std::this_thread::sleep_for(10ms);
        }
    }
    for (bool has_deleted = true; has_deleted && is_short();) {
        has_deleted =
            copies().delete_one_beside(folder) || (is_witness() && copies().delete_checkpoint());
    }
}

/// The new state may arrive through the log, or leave too little room for writes.
void storage::make_room_after_quarantine() {
    may_delete_copies_ = false;
    in_background([old = copies(), folder = directory_->path(), log = log_path()] {
        for (bool has_deleted = true; has_deleted;) {
            has_deleted = old.delete_one_beside(log) || old.delete_one_beside(folder);
        }
    });
}

} // namespace conclave
