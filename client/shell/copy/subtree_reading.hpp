/// The source of `cp`, `mv` and `export`: the znodes of a subtree with all their state.
#pragma once

#include "client/shell/copy/node_server.hpp"

#include <conclave/function_ref.hpp>

#include <string>

namespace conclave::shell {

/// Refuses a server that hides the modes of its znodes, unless the user has said that they are all
/// persistent.
[[nodiscard]] outcome<> check_modes_are_known(const node_server& from, bool is_plain);

/// Passes each node to `take` with its relative path, in the order of a walk. Each node is read at
/// one zxid, but the subtree is not: nodes that are deleted meanwhile are left out. It fails with
/// NoNode, before any call of `take`, if there is no root.
/// @param root  as the user knows it
[[nodiscard]] outcome<> read_subtree(
    node_server& from,
    const std::string& root,
    function_ref<outcome<>(const std::string& path, const node_contents& contents)> take
);

} // namespace conclave::shell
