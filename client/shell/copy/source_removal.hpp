/// The second half of `mv`: deletes each node of the source only as it was copied.
#pragma once

#include "client/shell/copy/copy_plan.hpp"

#include <conclave/function_ref.hpp>

#include <string>

namespace conclave::shell {

/// Moves the nodes in one transaction.
/// @param from  the root of the source, as the server knows it
/// @return  false if they are too many or too large for that; nothing has changed then
[[nodiscard]] outcome<bool>
try_atomic_move(const copy_order& order, const copy_plan& plan, const std::string& from);

/// Called for a node of the source that another client has changed or deleted since it was read.
using conflict_callback = function_ref<void(const std::string& user_path, bool is_deleted)>;

/// Deletes the source of a finished copy. A changed node stays, and so do its ancestors.
[[nodiscard]] outcome<> remove_source(
    const copy_order& order,
    const std::string& from,
    const progress_callback& progress,
    conflict_callback on_conflict
);

} // namespace conclave::shell
