/// How work on rows pauses while another thread reads them from disk (decision 20).
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

namespace conclave::rows {

/// The client for which rows are read from disk, so that clients share the disk.
enum class requester : std::uint64_t {
    server, ///< for work that all clients may wait for, such as a committed write
    compaction,
};

[[nodiscard]] constexpr requester zookeeper_requester(std::uint64_t connection) {
    return requester{2 * connection + 4};
}

[[nodiscard]] constexpr requester etcd_requester(std::uint64_t connection) {
    return requester{2 * connection + 3};
}

/// A request to the disk. 0 stands for any request.
using fetch_ticket = std::uint64_t;

/// One piece of work. It names its rows by a prefetch, and asks `pause_if` before it reads them.
struct disk_turn {
    static constexpr std::size_t never_pauses = std::numeric_limits<std::size_t>::max();

    requester by = requester::server;
    std::size_t own_read_count = never_pauses; ///< rows on disk that it reads before it pauses
    fetch_ticket awaited = 0;                  ///< of the first page that a prefetch has missed
    bool has_paused = false;
    bool has_found_row = false; ///< in memory

    [[nodiscard]] bool may_pause() const { return own_read_count != never_pauses; }

    /// @return true if the work must return now, and repeat this access later
    [[nodiscard]] bool pause_if(bool is_on_disk) {
        has_found_row = has_found_row || !is_on_disk;
        if (!is_on_disk || !may_pause()) {
            return false;
        }
        if (own_read_count != 0) {
            --own_read_count;
            return false;
        }
        return has_paused = true;
    }
};

/// Replaces the current turn for its own lifetime.
class [[nodiscard]] disk_turn_scope {
public:
    disk_turn_scope(disk_turn& current, const disk_turn& next)
        : current_(current), outer_(std::exchange(current, next)) {}

    disk_turn_scope(const disk_turn_scope&) = delete;
    disk_turn_scope& operator=(const disk_turn_scope&) = delete;

    ~disk_turn_scope() { current_ = outer_; }

private:
    disk_turn& current_;
    disk_turn outer_;
};

} // namespace conclave::rows
