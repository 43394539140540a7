/// Deletes whole subtrees.
#pragma once

#include "client/shell/copy/node_server.hpp"
#include "client/shell/scratch_file.hpp"
#include "client/shell/subtree_walk.hpp"

namespace conclave::shell {

inline constexpr std::size_t removal_batch_count = 1000;

/// Deletes the nodes that `from` gives, which has to be children before their parents,
/// `batch_count` nodes in one transaction; several transactions are under way at once. Nodes that
/// have gone by themselves count as deleted. NotEmpty if somebody creates children meanwhile,
/// NoAuth where the list does not allow it: the rest is still deleted, and the first error told. An
/// error of `from` ends it.
[[nodiscard]] outcome<> remove_nodes(
    connection& at,
    const node_source& from,
    std::size_t batch_count,
    const progress_callback& progress = {}
);

/// Lists `root` and all nodes below it, children first, and changes nothing. It fails if the server
/// would refuse to delete one of them, and with NoNode if there is no root.
[[nodiscard]] outcome<node_list>
plan_removal(node_server& at, const std::string& root, const progress_callback& progress = {});

/// `plan_removal`, then `remove_nodes`.
[[nodiscard]] outcome<> remove_subtree(shell& in, const std::string& root, std::size_t batch_count);

} // namespace conclave::shell
