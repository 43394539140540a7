/// An hour of measurements, for the charts of the console.
#pragma once

#include "server/core/status.hpp"
#include "server/ports/admin/facts/key_facts.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <optional>

namespace conclave::admin {

/// One point every five seconds, the last 720 of them: 40 KiB. Points are lost when the server
/// stops. Time is given, never read. Owner: the server's view; core thread only.
class load_history {
public:
    static constexpr std::chrono::seconds interval{5};
    static constexpr std::size_t count_max = 720;

    /// Rates and means over the interval that ends at `wall_ms`, and counts at that time.
    struct point {
        std::int64_t wall_ms = 0;
        float reads_per_s = 0;
        float writes_per_s = 0;
        float read_ms = 0;
        float write_ms = 0;
        float log_ms = 0;
        float replicate_ms = 0;
        std::int32_t session_count = 0;
        std::int32_t outstanding_count = 0;
        float etcd_reads_per_s = 0;
        float etcd_writes_per_s = 0;
        float etcd_read_ms = 0;
        float etcd_write_ms = 0;
    };

    /// True once the next point is due.
    [[nodiscard]] bool is_due(replica::time_point now) const { return now >= due_; }

    /// Adds a point. The first call only begins the first interval.
    void
    add(const core::counters& counted,
        const core::status& status,
        replica::instant now,
        const call_totals& calls = {});

    /// The newest last.
    [[nodiscard]] const std::deque<point>& points() const { return points_; }

private:
    struct total {
        std::int64_t count = 0;
        double sum_ms = 0;
    };

    enum series { read, write, log, replicate, etcd_read, etcd_write, series_count };

    using totals = std::array<total, series_count>;

    [[nodiscard]] static totals totals_of(const core::counters& counted, const call_totals& calls);

    std::deque<point> points_;
    std::optional<totals> before_;
    replica::time_point at_{};
    replica::time_point due_{};
};

} // namespace conclave::admin
