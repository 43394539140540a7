/// The nodes that `import -r` deletes: those of the destination that the source lacks.
#pragma once

#include "client/shell/copy/copy_plan.hpp"
#include "client/shell/copy/permission_check.hpp"
#include "client/shell/copy/quota_check.hpp"

namespace conclave::shell {

/// Fills the last three fields of a plan whose `nodes` are decided.
[[nodiscard]] outcome<> find_surplus(
    const copy_order& order, permission_check& rights, quota_check& quotas, copy_plan& plan
);

} // namespace conclave::shell
