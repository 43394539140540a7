/// Counts a subtree in steps, while it may change.
#pragma once

#include "server/core/zookeeper/tree/tree.hpp"

#include <vector>

namespace conclave::tree {

/// Walks depth first. A node that is created or deleted where the walk has been corrects the count,
/// so the result is that of the state at the end.
class descendant_walk {
public:
    explicit descendant_walk(bytes_view path) : path_(path), root_size_(path.size()) {}

    /// @return true once the walk is complete
    [[nodiscard]] bool work(const tree& nodes, std::size_t& steps);

    /// To be called for each event of the tree, also after the walk is complete.
    void on_event(const tree& nodes, event_type type, bytes_view path);

    /// Without the root. The bytes are right only if no data has changed meanwhile.
    [[nodiscard]] const quota_usage& total() const { return total_; }

private:
    [[nodiscard]] bool has_passed(const tree& nodes, bytes_view path) const;

    bytes path_; ///< of the parent whose children are being visited; at the end, of the root
    std::size_t root_size_;
    std::vector<bytes> places_{bytes{}}; ///< the last child that was looked at, on each level
    quota_usage total_;
};

} // namespace conclave::tree
