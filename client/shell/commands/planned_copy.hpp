/// The progress and the remarks that `cp`, `mv` and `import` show while they check and write.
#pragma once

#include "client/shell/copy/copy_plan.hpp"
#include "client/shell/shell.hpp"

#include <string_view>

namespace conclave::shell::commands {

/// `plan_copy`, with remarks on the nodes that it leaves out.
[[nodiscard]] outcome<copy_plan> check_copy(shell& in, const copy_order& order);

/// `carry_out`. @param advice  the sentence that ends a failure
[[nodiscard]] outcome<>
write_copy(shell& in, const copy_order& order, copy_plan& plan, std::string_view advice);

} // namespace conclave::shell::commands
