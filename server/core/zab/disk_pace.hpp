/// Compares the log disk of this server with the disks of the quorum (zab 2.12).
#pragma once

#include "server/core/zab/durability.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace conclave::zab {

enum class pace : std::uint8_t {
    keeps_up,
    slow,    ///< for seconds, every write has become durable long after its commit
    stalled, ///< the others commit, and no write becomes durable here
};

/// A write is *overtaken* when the others commit it before it is durable here. Only the time since
/// then counts, and only beyond twice the time that the others needed. Therefore no disk is blamed
/// while all disks are equally slow.
class disk_pace {
public:
    using duration = std::chrono::nanoseconds;

    /// `last` is the end of the log once the operation is durable.
    void on_submitted(operation_id operation, zxid last, duration now);

    /// The others have committed up to `committed`, which is not durable here yet.
    void on_overtaken(zxid committed, duration now);

    /// This operation and all earlier ones are durable.
    void on_durable(operation_id operation, duration now, duration stall_limit);

    /// A new leader is compared with other servers than it was as a follower.
    void forget_slowness() { slow_count_ = 0; }

    [[nodiscard]] pace verdict(duration now, duration stall_limit) const;

    /// The shorter of the last two write times, so that a single hiccup does not count.
    [[nodiscard]] duration write_time() const { return write_time_; }

private:
    struct pending_write {
        operation_id operation;
        zxid last;
        duration submitted_at{};
        duration overtaken_at{};
    };

    [[nodiscard]] bool is_overdue(duration now, duration stall_limit) const;

    std::deque<pending_write> pending_;
    std::size_t overtaken_count_ = 0; ///< the oldest pending writes
    duration quorum_time_{};          ///< of the write that was overtaken last
    duration durable_at_{};
    duration last_write_time_{};
    duration write_time_{};
    bool was_overdue_ = false; ///< the last write was, and the disk has not caught up since
    std::size_t slow_count_ = 0;
    duration slow_since_{};
};

} // namespace conclave::zab
