#include "server/core/etcd/kv/watch/watch_walks.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

/// Walks that are offered a watch. There are rarely more.
constexpr std::size_t candidate_count_max = 16;

} // namespace

watch_walks::watch_walks(const state& keys, const walk_limits& limits)
    : keys_(keys), limits_(limits), newest_(keys, {keys.revision() + 1, 0}, limits, displaced_) {}

void watch_walks::place(watch& which, receiver receive) {
    const change_place end = newest_.position();
    if (which.next >= end) {
        newest_.add(which);
        newest_.admit(receive);
        return;
    }
    const std::size_t count = std::min(behind_.size(), candidate_count_max);
    for (std::size_t index = 0; index < count; ++index) {
        if (behind_[index]->suits(which.next, end)) {
            return behind_[index]->add(which);
        }
    }
    behind_.push_front(std::make_unique<history_walk>(keys_, which.next, limits_, displaced_));
    behind_.front()->add(which);
}

void watch_walks::read_newest(std::size_t& steps, receiver receive) {
    newest_.read({keys_.revision() + 1, 0}, steps, receive);
}

void watch_walks::work(std::size_t& steps, receiver receive) {
    if (!is_at_newest()) {
        read_newest(steps, receive);
    }
    for (std::size_t turns = behind_.size(); turns != 0 && steps != 0; --turns) {
        std::unique_ptr<history_walk> walk = std::move(behind_.front());
        behind_.pop_front();
        std::size_t own_steps = std::min(steps, limits_.steps_per_turn);
        steps -= own_steps;
        continue_walk(*walk, own_steps, receive);
        steps += own_steps;
        if (walk->watch_count() != 0) {
            behind_.push_back(std::move(walk));
        }
    }
}

/// Its watches are not behind any more once they reach the others.
void watch_walks::continue_walk(history_walk& walk, std::size_t& steps, receiver receive) {
    const change_place end{newest_.position().revision, 0};
    walk.read(end, steps, receive);
    if (walk.position() != end) {
        return;
    }
    walk.send_gathered(receive);
    if (newest_.is_between_revisions()) {
        while (walk.watch_count() != 0) {
            newest_.add(walk.take_any());
        }
        newest_.admit(receive);
    }
}

} // namespace conclave::kv
