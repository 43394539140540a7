/// The second half of `mv`: deletes each node of the source only as it was copied.
#pragma once

#include "client/shell/copy/copy_plan.hpp"

#include <cstddef>
#include <string>

namespace conclave::shell {

/// Moves the nodes in one transaction.
/// @param from  the root of the source, as the server knows it
/// @return  false if they are too many or too large for that; nothing has changed then
[[nodiscard]] outcome<bool>
try_atomic_move(const copy_order& order, const copy_plan& plan, const std::string& from);

struct kept_nodes {
    std::size_t changed_count = 0; ///< they stay in the source, and so do their ancestors
    std::string first_changed;     ///< as the user knows it
};

/// Deletes the source of a finished copy. A node that another client has changed since it was read
/// stays. If another client has deleted a node, its copy is deleted too.
[[nodiscard]] outcome<kept_nodes>
remove_source(const copy_order& order, const std::string& from, const progress_callback& progress);

} // namespace conclave::shell
