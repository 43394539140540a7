#include "server/ports/etcd/call_statistics.hpp"

#include <algorithm>

namespace conclave::etcd {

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
    }
    return all;
}

} // namespace conclave::etcd
