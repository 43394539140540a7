/// The leader's part in the load of a tenant (decision 29).
#pragma once

#include "server/core/tenants/roster.hpp"

namespace conclave::tenants {

/// Decides what the replicated directory cannot know: whether the old tenant has data, and whether
/// the command that loads is still alive. Owner: the router; core thread only.
class load_supervisor {
public:
    /// All must outlive this.
    load_supervisor(const directory& listed, const roster& all, replica::host& host)
        : directory_(listed), roster_(all), host_(host) {}

    /// Returns the entry for a step that an operator has sent.
    [[nodiscard]] bytes decide(entries::tenant_load step);

    /// Aborts the loads that have made no step for a while.
    void propose_due();

    [[nodiscard]] time_point next_deadline(time_point latest) const;

    /// A new leader grants each load the full time.
    void on_new_epoch() { deadlines_.clear(); }

private:
    [[nodiscard]] outcome judge_publication(const entries::tenant_load& step) const;

    const directory& directory_;
    const roster& roster_;
    replica::host& host_;
    std::map<tenant_id, time_point> deadlines_; ///< by the staged tenant
};

} // namespace conclave::tenants
