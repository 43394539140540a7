#include "server/core/etcd/service/users/held_calls.hpp"

#include <algorithm>
#include <utility>

namespace conclave::etcd {

void held_calls::count(kv::call_id of, std::size_t size, bool is_added) {
    size_ = is_added ? size_ + size : size_ - size;
    count_(of.connection, size, is_added);
}

void held_calls::add(const kv::call& what) {
    const auto added =
        calls_.emplace(what.id, held_call{kept_call{what}, {}, ++last_number_}).first;
    count(what.id, added->second.call.size(), true);
    arrivals_.emplace(last_number_, what.id);
}

bool held_calls::add_message(kv::call_id to, bytes_view message) {
    const auto found = calls_.find(to);
    if (found == calls_.end()) {
        return false;
    }
    found->second.messages.emplace_back(message);
    count(to, sizeof(bytes) + message.size(), true);
    return true;
}

void held_calls::assign_barrier(std::uint64_t token) {
    if (wants_barrier()) {
        asked_up_to_ = last_number_;
        asked_.emplace(token, last_number_);
    }
}

void held_calls::on_barrier(std::uint64_t token) {
    if (const auto confirmed = asked_.extract(token)) {
        ready_up_to_ = std::max(ready_up_to_, confirmed.mapped());
    }
}

std::vector<held_calls::held_call> held_calls::take_ready() {
    constexpr std::size_t count_max = 64;
    constexpr std::size_t size_max = std::size_t{256} << 10U;
    const std::size_t size_before = size_;
    std::vector<held_call> taken;
    while (has_ready() && taken.size() < count_max && size_before - size_ < size_max) {
        taken.push_back(remove(calls_.find(arrivals_.begin()->second)));
    }
    return taken;
}

void held_calls::forget(kv::call_id gone) {
    if (const auto found = calls_.find(gone); found != calls_.end()) {
        remove(found);
    }
}

held_calls::held_call held_calls::remove(call_map::iterator which) {
    held_call removed = std::move(calls_.extract(which).mapped());
    arrivals_.erase(removed.number);
    count(removed.call.id, removed.call.size(), false);
    for (const bytes& each : removed.messages) {
        count(removed.call.id, sizeof(bytes) + each.size(), false);
    }
    return removed;
}

} // namespace conclave::etcd
