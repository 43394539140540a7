/// Carries out the plan of a copy.
#pragma once

#include "client/shell/copy/copy_plan.hpp"

#include <conclave/function_ref.hpp>

#include <cstddef>

namespace conclave::shell {

/// Passes the writes of a plan to `take` in their order, each with the index of its node.
[[nodiscard]] outcome<> for_each_step(
    const copy_order& order,
    const copy_plan& plan,
    function_ref<outcome<>(write_step step, std::size_t index)> take
);

/// Writes the nodes and deletes the surplus, in transactions of a few hundred steps. A failure
/// leaves the transactions before it. The same copy with `overwrite` or `replace` finishes it.
/// @param progress  called with the number of nodes that are done
[[nodiscard]] outcome<>
carry_out(const copy_order& order, copy_plan& plan, const progress_callback& progress);

} // namespace conclave::shell
