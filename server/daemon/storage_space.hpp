/// Decides from the measurements of log and checkpoint whether the disk is full.
#pragma once

#include "server/core/replica/disk_room.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

namespace conclave {

/// The size of the smallest log segment, of the first one, and of the log's reserve.
inline constexpr std::uint64_t segment_size_min = std::uint64_t{4} << 20U;

/// The largest transaction with default limits. Its size is known only when it has been accepted,
/// so log and checkpoint keep this much room beyond what they report.
inline constexpr std::uint64_t usual_transaction_size_max = segment_size_min / 2;

/// Sizes are bytes.
struct space_measurement {
    std::uint64_t checkpoint_room = 0; ///< with the reserve
    std::uint64_t checkpoint_reserve = 0;
    std::uint64_t checkpoint_size = 0;
    bool checkpoint_found_no_room = false; ///< the last one failed for that reason
    std::uint64_t log_free_size = 0;       ///< of its disk
    bool log_lacks_segment = false;        ///< the next one cannot be prepared
    bool log_has_old_segments = false;
    std::chrono::steady_clock::time_point log_purged_at{};
};

/// The disk is full if the checkpoint has little more than its reserve, or if the log gets no next
/// segment. Core thread only; no I/O.
class storage_space {
public:
    using clock = std::chrono::steady_clock;

    /// A checkpoint lets the log remove its old segments, which may end a shortage. Writes wait
    /// this long for that before they are refused.
    static constexpr std::chrono::seconds patience{3};

    /// @return the limits for the replica
    [[nodiscard]] replica::disk_space
    update(const space_measurement& measured, clock::time_point now);

    [[nodiscard]] bool is_full() const { return is_full_; }

    /// The most bytes of log that may be kept after a checkpoint.
    [[nodiscard]] std::uint64_t log_retention_max() const { return log_retention_max_; }

private:
    /// A lack of space, which counts as a full disk from `full_from` on.
    struct shortage {
        std::optional<clock::time_point> full_from;

        /// @return true if it counts
        bool update(bool exists, bool may_end, clock::time_point now);
    };

    shortage of_log_;
    shortage of_checkpoint_;
    bool is_full_ = false;
    bool has_measured_ = false;
    std::uint64_t log_retention_max_ = replica::disk_space::unlimited;
};

} // namespace conclave
