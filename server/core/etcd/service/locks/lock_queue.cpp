#include "server/core/etcd/service/locks/lock_queue.hpp"

namespace conclave::etcd {

void lock_queue::load(const std::vector<kv::key_value>& keys, std::int64_t revision) {
    by_key_.clear();
    turns_.clear();
    size_ = 0;
    for (const kv::key_value& each : keys) {
        insert(each);
    }
    revision_ = revision;
    undecided_.merge(waiting_);
}

void lock_queue::insert(const kv::key_value& added) {
    const auto [place, is_new] = turns_.insert({added.create_revision, bytes{added.key}});
    if (is_new) {
        by_key_.emplace(place->key, place);
        size_ += size_per_key + added.key.size();
    }
}

void lock_queue::apply(const kv::event& change) {
    const kv::key_value& changed = change.kv.value();
    revision_ = changed.mod_revision;
    if (change.type == kv::event_type::put) {
        insert(changed);
    } else if (const auto found = by_key_.extract(changed.key)) {
        reconsider(*found.mapped());
        turns_.erase(found.mapped());
        size_ -= size_per_key + changed.key.size();
    }
}

void lock_queue::remove(kv::call_id call, const contender& as) {
    undecided_.erase({as, call});
    waiting_.erase({as, call});
}

void lock_queue::reconsider(const contender& which) {
    auto next = waiting_.lower_bound({which, {}});
    while (next != waiting_.end() && next->first == which) {
        undecided_.insert(waiting_.extract(next++));
    }
}

std::vector<lock_queue::decision> lock_queue::decide() {
    if (holder() != nullptr) {
        reconsider(*holder());
    }
    std::vector<decision> decided;
    while (!undecided_.empty() && undecided_.begin()->first.create_revision <= revision_) {
        auto next = undecided_.extract(undecided_.begin());
        const auto& [as, call] = next.value();
        if (!turns_.contains(as)) {
            decided.push_back({call, standing::lost});
        } else if (as == *holder()) {
            decided.push_back({call, standing::holds});
        } else {
            decided.push_back({call, standing::waits});
            waiting_.insert(std::move(next));
        }
    }
    return decided;
}

} // namespace conclave::etcd
