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
/// enforced every five minutes.
///
/// Owner: the service; core thread only.
class auto_compaction {
public:
    explicit auto_compaction(const key_settings& settings);

    /// This server has begun to lead.
    void restart(replica::time_point now);

    /// @return the revision to compact at, if it is time for that
    [[nodiscard]] std::optional<std::int64_t>
    on_tick(std::int64_t revision, replica::time_point now);

    /// Nothing if it is switched off.
    [[nodiscard]] std::optional<replica::time_point> next_deadline() const;

private:
    static constexpr int samples_per_period = 10;

    replica::time_point interval_{}; ///< 0: off
    std::int64_t kept_count_;        ///< 0: by time
    replica::time_point due_{};
    std::deque<std::int64_t> samples_; ///< revisions of the last period, the oldest first
    std::int64_t compacted_ = 0;
};

} // namespace conclave::etcd
