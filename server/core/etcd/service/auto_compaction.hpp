/// When the leader compacts the keys of etcd clients by itself.
#pragma once

#include "server/core/etcd/service/settings.hpp"
#include "server/core/replica/expiry_table.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace conclave::etcd {

/// Proposes nothing itself. Like etcd, it looks at the revision ten times in each period, so that a
/// revision is kept for the period and up to a tenth more; a number of revisions to keep is
/// enforced every five minutes. Every member takes the samples, so that an election delays nothing.
///
/// Owner: the service; core thread only.
class auto_compaction {
public:
    explicit auto_compaction(const key_settings& settings);

    /// To be called with each tick, whatever the role of this server.
    void sample(std::int64_t revision, replica::time_point now);

    /// For the leader. `compacted`: the revision of the last compaction that was applied.
    /// @return the revision to compact at, if one is due that was not proposed yet
    [[nodiscard]] std::optional<std::int64_t> take_due(std::int64_t compacted);

    /// A new epoch has begun, and the last proposal may be lost.
    void forget_proposal() { proposed_ = 0; }

    /// When the next sample is due. Nothing if automatic compaction is switched off.
    [[nodiscard]] std::optional<replica::time_point> next_deadline() const;

private:
    static constexpr int samples_per_period = 10;

    replica::time_point interval_{};   ///< 0: off
    std::int64_t kept_count_;          ///< 0: by time
    replica::time_point due_{};        ///< 0: before the first tick
    std::deque<std::int64_t> samples_; ///< revisions of the last period, the oldest first
    std::int64_t wanted_ = 0;
    std::int64_t proposed_ = 0;
};

} // namespace conclave::etcd
