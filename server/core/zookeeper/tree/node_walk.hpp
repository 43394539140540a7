/// Visits a subtree in pieces.
#pragma once

#include "server/core/zookeeper/tree/tree.hpp"

#include <vector>

namespace conclave::tree {

/// Walks depth first, and visits each node before its children. The tree may change between two
/// pieces.
class node_walk {
public:
    /// Returns false to end the piece after this node. The views are valid during the visit.
    using visitor = function_ref<bool(bytes_view path, const node_view& node)>;

    explicit node_walk(bytes root) : root_(std::move(root)) {}

    /// Visits the next piece. @return true once all nodes were visited
    bool work(const tree& nodes, visitor visit);

    /// Only within a visit: leaves out the descendants of that node.
    void skip_children() { enters_ = false; }

private:
    struct place {
        bytes path;
        bytes after{}; ///< the name of the last child that was visited
    };

    std::optional<bytes> root_; ///< until it is visited
    std::vector<place> open_;
    bool enters_ = false;
};

} // namespace conclave::tree
