/// Names the disk, link or CPU that keeps a member from working well.
#pragma once

#include "server/ports/admin/members/member_condition.hpp"

namespace conclave::admin {

/// Fills in the problems of a member whose state is known.
void add_problems(
    member_condition& of, const ensemble_facts& facts, const member_directory& others
);

} // namespace conclave::admin
