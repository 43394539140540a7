/// The one definition of health.
#pragma once

#include "server/ports/admin/facts/health.hpp"
#include "server/ports/admin/members/member_condition.hpp"

#include <vector>

namespace conclave::admin {

/// `members` is the result of `conditions_of` for the same facts. Alarms and the problems of other
/// members never make this server unready, because they would take all servers out of service.
[[nodiscard]] ensemble_health
health_of(const ensemble_facts& facts, const std::vector<member_condition>& members);

/// How many more of the servers in `alive` may fail, whichever they are, until no quorum is left.
[[nodiscard]] std::size_t
failures_survived(const zab::membership_state& members, std::vector<server_id> alive);

} // namespace conclave::admin
