#include "server/core/etcd/kv/messages/call_shares.hpp"

#include <iterator>
#include <limits>

namespace conclave::kv {

void call_shares::set(call_id which, std::size_t size) {
    if (which.connection == 0 || (size == 0 && !calls_.contains(which))) {
        return;
    }
    std::size_t& sum = connections_[which.connection];
    by_size_.erase({sum, which.connection});
    sum = sum + size - std::exchange(calls_[which], size);
    if (size == 0) {
        calls_.erase(which);
    }
    if (sum == 0) {
        connections_.erase(which.connection);
    } else {
        by_size_.emplace(sum, which.connection);
    }
}

std::optional<call_id> call_shares::yielding_to(call_id newcomer, std::size_t size) const {
    const auto own = connections_.find(newcomer.connection);
    const std::size_t own_size = size + (own == connections_.end() ? 0 : own->second);
    if (by_size_.empty() || by_size_.rbegin()->first <= 2 * own_size) {
        return std::nullopt;
    }
    const call_id last{by_size_.rbegin()->second, std::numeric_limits<std::uint32_t>::max()};
    return std::prev(calls_.upper_bound(last))->first;
}

} // namespace conclave::kv
