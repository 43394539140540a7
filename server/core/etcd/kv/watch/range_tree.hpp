/// Finds the ranges that contain a key.
#pragma once

#include "server/core/etcd/kv/watch/watch.hpp"

#include <memory>
#include <random>
#include <vector>

namespace conclave::kv {

/// Groups of watches by their ranges. An interval tree: a search tree, ordered by the first key of
/// each range, in which each node knows the greatest end below it. Random priorities keep it flat,
/// whatever clients choose (a treap).
class range_tree {
public:
    range_tree();
    ~range_tree();
    range_tree(const range_tree&) = delete;
    range_tree& operator=(const range_tree&) = delete;

    /// Nothing if there is no such group. Groups do not move until they are erased.
    [[nodiscard]] watch_group* find(const watched_range& range, watch_need need) const;

    /// Precondition: there is no such group.
    watch_group& add(std::shared_ptr<const watched_range> range, watch_need need);

    void erase(const watch_group& which);

    /// Appends the groups whose range contains the key, in the order of their ranges.
    void find_all(bytes_view key, std::vector<watch_group*>& into) const;

private:
    struct node;
    using link = std::unique_ptr<node>;
    struct algorithms;

    link root_;
    std::minstd_rand priorities_; ///< a fixed seed: no result depends on it
};

} // namespace conclave::kv
