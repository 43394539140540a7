/// The walks through the history that serve all watches.
#pragma once

#include "server/core/etcd/kv/watch/history_walk.hpp"

#include <deque>

namespace conclave::kv {

/// One walk serves the watches that are at the newest revision. Others bring those that are behind
/// to it, taking turns.
///
/// After each call that has a `receiver`, watches may have left (`take_displaced`).
class watch_walks {
public:
    using receiver = history_walk::receiver;

    watch_walks(const state& keys, const walk_limits& limits);

    /// Serves a watch from `which.next` on, which must not be compacted.
    void place(watch& which, receiver receive);

    /// Reads changes that are new, as far as `steps` go.
    void read_newest(std::size_t& steps, receiver receive);

    /// Continues to read for all watches.
    void work(std::size_t& steps, receiver receive);

    /// Sends what is gathered for watches at the newest revision. Precondition: `is_at_newest`.
    /// @return false if one turn did not suffice
    [[nodiscard]] bool send_newest(receiver receive) {
        std::size_t steps = limits_.steps_per_turn;
        return newest_.send_gathered(steps, receive);
    }

    /// No change waits to be read for the watches that are not behind.
    [[nodiscard]] bool is_at_newest() const {
        return newest_.position().revision > keys_.revision();
    }

    [[nodiscard]] bool has_work() const {
        return !is_at_newest() || !newest_.is_settled() || !behind_.empty();
    }

    /// The watch has begun, and is not behind.
    [[nodiscard]] bool is_live(const watch& which) const {
        return which.walk == &newest_ && which.group != nullptr;
    }

    [[nodiscard]] bool is_behind(const watch& which) const { return which.walk != &newest_; }

    /// Watches that are not behind, with those that begin at a later revision.
    [[nodiscard]] std::size_t newest_count() const { return newest_.watch_count(); }

    /// Watches that have left, in that order, each with the place to continue from.
    [[nodiscard]] std::vector<watch*> take_displaced() { return std::exchange(displaced_, {}); }

private:
    void continue_walk(history_walk& walk, std::size_t& steps, receiver receive);

    const state& keys_;
    const walk_limits& limits_;
    std::vector<watch*> displaced_;
    history_walk newest_;
    std::deque<std::unique_ptr<history_walk>> behind_; ///< in the order of their turns
};

} // namespace conclave::kv
