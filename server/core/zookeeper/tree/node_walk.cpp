#include "server/core/zookeeper/tree/node_walk.hpp"

#include <conclave/path.hpp>

namespace conclave::tree {

bool node_walk::work(const tree& nodes, visitor visit) {
    bool continues = true;
    bytes entered;
    const auto visit_one = [&](bytes path, const node_view& node) {
        enters_ = node.head.num_children > 0;
        continues = visit(path, node);
        entered = enters_ ? std::move(path) : bytes{};
        return continues && entered.empty();
    };
    while (continues && (root_ || !open_.empty())) {
        if (const std::optional<bytes> root = std::exchange(root_, std::nullopt)) {
            const std::optional<node_view> found = nodes.find(*root);
            static_cast<void>(found && visit_one(*root, *found));
        } else {
            place& here = open_.back();
            nodes.for_each_child_after(
                here.path,
                bytes{here.after},
                [&](bytes_view name, const node_view& child) {
                    here.after = name;
                    return visit_one(path::join(here.path, name), child);
                }
            );
            continues&& entered.empty() ? open_.pop_back() : void();
        }
        entered.empty() ? void() : open_.push_back({std::exchange(entered, {})});
    }
    return open_.empty();
}

} // namespace conclave::tree
