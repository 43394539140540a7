#include "server/core/etcd/kv/watch/watch_walks.hpp"

#include "server/core/etcd/kv/state/steps.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

/// Walks that are offered a watch. There are rarely more.
constexpr std::size_t candidate_count_max = 16;

/// Of placing a watch. If its group must first get its events, `work` admits it.
constexpr std::size_t steps_per_watch_max = 8;

} // namespace

watch_walks::watch_walks(const state& keys, const walk_limits& limits)
    : keys_(keys)
    , limits_(limits)
    , newest_(keys, {keys.revision() + 1, 0}, limits, displaced_, true) {}

void watch_walks::place(watch& which, receiver receive) {
    const change_place end = newest_.position();
    if (which.next >= end) {
        newest_.add(which);
        std::size_t steps = steps_per_watch_max;
        newest_.admit(steps, receive);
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
    if (!is_at_newest() || !newest_.is_settled()) {
        std::size_t own_steps = steps; // so that it cannot starve those that are behind
        read_newest(own_steps, receive);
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
    std::size_t last_steps = limits_.steps_per_turn; // else it might always get here with none
    if (walk.position() != end && walk.holds_large_events()) {
        // There may be thousands of walks, so none keeps a large event until its next turn.
        walk.read({walk.position().revision + 1, 0}, last_steps, receive);
        static_cast<void>(walk.is_between_revisions() && walk.send_gathered(last_steps, receive));
        return;
    }
    if (walk.position() != end || !walk.send_gathered(last_steps, receive)) {
        return;
    }
    if (newest_.is_between_revisions()) {
        std::size_t moved_count = 0;
        for (; walk.watch_count() != 0 && moved_count <= last_steps / 2; ++moved_count) {
            newest_.add(walk.take_any());
        }
        spend(steps, moved_count);
        newest_.admit(moved_count, receive);
    }
    spend(steps, limits_.steps_per_turn - last_steps);
}

} // namespace conclave::kv
