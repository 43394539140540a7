#include "server/ports/admin/api/leadership_log.hpp"

#include <fmt/format.h>

#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::admin {

void leadership_log::look(const leadership_facts& facts) {
    if (facts.ensemble.leader != server_id{} && facts.ensemble.role != zab::role::leading_syncing) {
        *this = {};
        return;
    }
    const std::int64_t leaderless_ms = facts.ensemble.leaderless_ms;
    if (leaderless_ms < patience / std::chrono::milliseconds{1}) {
        return;
    }
    std::vector<bytes> reasons = reasons_for_no_leader(facts);
    if (leaderless_ms < due_ms_ && reasons == reasons_) {
        return;
    }
    due_ms_ = leaderless_ms + interval / std::chrono::milliseconds{1};
    reasons_ = std::move(reasons);
    log(log_level::warning,
        "no leader for {} ms: {}",
        leaderless_ms,
        reasons_.empty() ? "an election is in progress"
                         : fmt::format("{}", fmt::join(reasons_, "; ")));
}

} // namespace conclave::admin
