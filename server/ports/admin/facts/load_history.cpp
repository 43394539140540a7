#include "server/ports/admin/facts/load_history.hpp"

#include <algorithm>

namespace conclave::admin {

load_history::totals
load_history::totals_of(const core::counters& counted, const call_totals& calls) {
    const auto sum_up = [](const replica::latency_histogram& of) {
        return total{of.count(), std::chrono::duration<double, std::milli>(of.sum()).count()};
    };
    return {
        sum_up(counted.read_latency),
        sum_up(counted.update_latency),
        sum_up(counted.stages[index_of(zookeeper::stage::log)]),
        sum_up(counted.stages[index_of(zookeeper::stage::replicate)]),
        sum_up(calls.reads),
        sum_up(calls.writes)};
}

void load_history::add(
    const core::counters& counted,
    const core::status& status,
    replica::instant now,
    const call_totals& calls
) {
    const totals current = totals_of(counted, calls);
    if (before_) {
        const double seconds =
            std::max(0.001, std::chrono::duration<double>(now.monotonic - at_).count());
        totals since;
        for (std::size_t index = 0; index < series_count; ++index) {
            // After a reset of the counters (`srst`) they begin at 0 again.
            const total& old = (*before_)[index];
            const total& new_one = current[index];
            since[index] = new_one.count < old.count
                               ? new_one
                               : total{new_one.count - old.count, new_one.sum_ms - old.sum_ms};
        }
        const auto rate = [&](series which) {
            return static_cast<float>(static_cast<double>(since[which].count) / seconds);
        };
        const auto mean = [&](series which) {
            const total& of = since[which];
            return of.count == 0 ? 0.0F
                                 : static_cast<float>(of.sum_ms / static_cast<double>(of.count));
        };
        if (points_.size() == count_max) {
            points_.pop_front();
        }
        points_.push_back(
            {now.wall_ms,
             rate(read),
             rate(write),
             mean(read),
             mean(write),
             mean(log),
             mean(replicate),
             static_cast<std::int32_t>(status.session_count),
             static_cast<std::int32_t>(status.outstanding),
             rate(etcd_read),
             rate(etcd_write),
             mean(etcd_read),
             mean(etcd_write)}
        );
    }
    before_ = current;
    at_ = now.monotonic;
    due_ = now.monotonic + interval;
}

} // namespace conclave::admin
