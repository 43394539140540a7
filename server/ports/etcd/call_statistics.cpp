#include "server/ports/etcd/call_statistics.hpp"

#include <algorithm>

namespace conclave::etcd {

void call_statistics::on_duration(kv::method what, std::chrono::nanoseconds took) {
    std::size_t index = 0;
    while (index < call_duration_bounds.size() && took > call_duration_bounds[index]) {
        ++index;
    }
    add(of(what).durations.at(index));
    of(what).duration_sum_ns.fetch_add(took.count(), std::memory_order_relaxed);
}

std::vector<call_counts> call_statistics::read() const {
    std::vector<call_counts> all;
    for (std::size_t index = 0; index < method_count; ++index) {
        const counters& from = methods_[index];
        if (from.started == 0) {
            continue;
        }
        call_counts& each = all.emplace_back();
        each.what = static_cast<kv::method>(index);
        each.started = from.started;
        std::ranges::copy(from.ended, each.ended.begin());
        std::ranges::copy(from.durations, each.durations.begin());
        each.duration_sum = std::chrono::nanoseconds{from.duration_sum_ns.load()};
    }
    return all;
}

} // namespace conclave::etcd
