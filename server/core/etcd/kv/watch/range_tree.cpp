#include "server/core/etcd/kv/watch/range_tree.hpp"

#include <tuple>
#include <utility>

namespace conclave::kv {

struct range_tree::node {
    node(watch_group made, std::minstd_rand::result_type drawn)
        : group(std::move(made)), priority(drawn), greatest_end(group.range->range_end) {}

    watch_group group;
    std::minstd_rand::result_type priority;
    bytes_view greatest_end; ///< of the ranges here and below
    link left;
    link right;
};

namespace {

constexpr bytes_view no_end{"\0", 1};

bool ends_before(bytes_view left, bytes_view right) {
    return left != no_end && (right == no_end || left < right);
}

/// Where a group is in the order of the tree.
using position = std::tuple<bytes_view, bytes_view, watch_need>;

position position_of(const watched_range& range, watch_need need) {
    return {range.key, range.range_end, need};
}

position position_of(const watch_group& group) {
    return position_of(*group.range, group.need);
}

} // namespace

struct range_tree::algorithms {
    static void update(node& changed) {
        changed.greatest_end = changed.group.range->range_end;
        for (const link* below : {&changed.left, &changed.right}) {
            if (*below && ends_before(changed.greatest_end, (*below)->greatest_end)) {
                changed.greatest_end = (*below)->greatest_end;
            }
        }
    }

    /// Divides a tree into the nodes before a position, and the others.
    static std::pair<link, link> split(link root, const position& at) {
        if (!root) {
            return {};
        }
        if (position_of(root->group) < at) {
            auto [before, after] = split(std::move(root->right), at);
            root->right = std::move(before);
            update(*root);
            return {std::move(root), std::move(after)};
        }
        auto [before, after] = split(std::move(root->left), at);
        root->left = std::move(after);
        update(*root);
        return {std::move(before), std::move(root)};
    }

    /// Precondition: all nodes of `left` are before those of `right`.
    static link join(link left, link right) {
        if (!left || !right) {
            return left ? std::move(left) : std::move(right);
        }
        if (left->priority > right->priority) {
            left->right = join(std::move(left->right), std::move(right));
            update(*left);
            return left;
        }
        right->left = join(std::move(left), std::move(right->left));
        update(*right);
        return right;
    }

    /// Precondition: the position exists.
    static link without(link root, const position& at) {
        const position here = position_of(root->group);
        if (here == at) {
            return join(std::move(root->left), std::move(root->right));
        }
        link& below = at < here ? root->left : root->right;
        below = without(std::move(below), at);
        update(*root);
        return root;
    }

    static void find_all(const link& root, bytes_view key, std::vector<watch_group*>& into) {
        if (!root || (root->greatest_end != no_end && root->greatest_end <= key)) {
            return;
        }
        find_all(root->left, key, into);
        if (root->group.range->key <= key) {
            if (root->group.range->keys().contains(key)) {
                into.push_back(&root->group);
            }
            find_all(root->right, key, into);
        }
    }
};

range_tree::range_tree() = default;
range_tree::~range_tree() = default;

watch_group* range_tree::find(const watched_range& range, watch_need need) const {
    const position at = position_of(range, need);
    node* each = root_.get();
    while (each != nullptr && position_of(each->group) != at) {
        each = (at < position_of(each->group) ? each->left : each->right).get();
    }
    return each != nullptr ? &each->group : nullptr;
}

watch_group& range_tree::add(std::shared_ptr<const watched_range> range, watch_need need) {
    link added = std::make_unique<node>(watch_group{std::move(range), need}, priorities_());
    watch_group& group = added->group;
    auto [before, after] = algorithms::split(std::move(root_), position_of(group));
    before = algorithms::join(std::move(before), std::move(added));
    root_ = algorithms::join(std::move(before), std::move(after));
    return group;
}

void range_tree::erase(const watch_group& which) {
    const std::shared_ptr<const watched_range> range = which.range; // outlives the group
    root_ = algorithms::without(std::move(root_), position_of(*range, which.need));
}

void range_tree::find_all(bytes_view key, std::vector<watch_group*>& into) const {
    algorithms::find_all(root_, key, into);
}

} // namespace conclave::kv
