/// Fills tables with nodes that were elsewhere before.
#pragma once

#include "server/core/rows/write_buffer.hpp"
#include "server/core/zookeeper/tree/digest.hpp"
#include "server/core/zookeeper/tree/node.hpp"
#include "server/core/zookeeper/tree/node_key.hpp"

#include <conclave/types.hpp>

#include <optional>

namespace conclave::tree {

/// Puts each node with its whole record: stat and counters are those that it had. The caller sees
/// to it that every path comes once, that the reserved nodes are among them, and that each node
/// has its parent, with the right number of children.
class tree_filling {
public:
    /// Continues with the rows as `finish` has left them. Empty tables get `hash_seed`, which is
    /// random and kept secret. All members may throw `rows::corrupt_state`.
    tree_filling(rows::write_buffer& rows, std::uint64_t hash_seed);

    void
    put(bytes_view path, const node_head& head, bytes_view acl, std::optional<bytes_view> data);

    /// Takes out a node that exists, so that its path may be put again. Its parent does not change.
    void erase(bytes_view path);

    [[nodiscard]] bool contains(bytes_view path) const;

    /// The views are valid until the node is erased or the rows are saved.
    [[nodiscard]] std::optional<node_view> find(bytes_view path) const;

    /// Visits `top`, if it exists, and its descendants. The visitor must not change the rows.
    void for_each_in_subtree(
        bytes_view top, function_ref<void(bytes_view path, const node_view& node)> visit
    ) const;

    /// Everything was put: a tree can be opened on the rows.
    void finish();

    [[nodiscard]] std::int64_t node_count() const { return node_count_; }

    [[nodiscard]] rows::digest current_digest() const { return digest_; }

private:
    [[nodiscard]] node_key key_of(bytes_view path) const {
        return {hash_seed_, path, rows_.key_size_max()};
    }

    /// The row that lists an ephemeral or expiring node; nothing for other nodes.
    [[nodiscard]] std::optional<std::pair<rows::table, bytes>>
    index_row(bytes_view path, const node_head& head) const;

    rows::write_buffer& rows_;
    std::uint64_t hash_seed_;
    std::int64_t node_count_ = 0;
    std::int64_t data_size_ = 0;
    std::int64_t stored_size_ = 0; ///< for the rows of a tenant, which must be empty at first
    rows::digest digest_;
};

} // namespace conclave::tree
