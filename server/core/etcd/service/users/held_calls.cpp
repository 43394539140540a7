#include "server/core/etcd/service/users/held_calls.hpp"

#include <utility>

namespace conclave::etcd {

void held_calls::add(const kv::call& what) {
    size_ += calls_.emplace(what.id, held_call{kept_call{what}}).first->second.call.size();
    unasked_.push_back(what.id);
}

bool held_calls::add_message(kv::call_id to, bytes_view message) {
    const auto found = calls_.find(to);
    if (found == calls_.end()) {
        return false;
    }
    found->second.messages.emplace_back(message);
    size_ += sizeof(bytes) + message.size();
    return true;
}

void held_calls::assign_barrier(std::uint64_t token) {
    if (wants_barrier()) {
        asked_.emplace(token, std::exchange(unasked_, {}));
    }
}

void held_calls::on_barrier(std::uint64_t token) {
    if (const auto confirmed = asked_.extract(token)) {
        ready_.insert(ready_.end(), confirmed.mapped().begin(), confirmed.mapped().end());
    }
}

std::vector<held_calls::held_call> held_calls::take_ready() {
    std::vector<held_call> taken;
    for (const kv::call_id each : std::exchange(ready_, {})) {
        if (const auto found = calls_.find(each); found != calls_.end()) {
            taken.push_back(remove(found));
        }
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
    size_ -= removed.call.size();
    for (const bytes& each : removed.messages) {
        size_ -= sizeof(bytes) + each.size();
    }
    return removed;
}

} // namespace conclave::etcd
