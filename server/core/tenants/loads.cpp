#include "server/core/tenants/loads.hpp"

#include <conclave/log_line.hpp>

namespace conclave::tenants {

namespace {

using entries::tenant_load;

constexpr std::chrono::seconds silence_max{20};

} // namespace

bytes load_supervisor::decide(tenant_load step) {
    if (const auto found = directory_.loads().find(step.name); found != directory_.loads().end()) {
        deadlines_.erase(found->second.id);
    }
    const bool publishes = step.what == tenant_load::verb::publish;
    step.refusal = std::to_underlying(publishes ? judge_publication(step) : outcome::done);
    return encode(step);
}

outcome load_supervisor::judge_publication(const tenant_load& step) const {
    const record* const listed = directory_.find(step.name);
    const tenant* const old = listed != nullptr ? roster_.find(listed->id) : nullptr;
    if (old == nullptr) {
        return outcome::not_found;
    }
    const kv::state& keys = old->etcd().keys();
    if (step.replaces_data) {
        // Watchers of the old keys must not continue in the new history.
        const bool skips =
            step.rewinds && step.revision > keys.revision() + tenant_load::revision_margin;
        return keys.revision() > 1 && !skips ? outcome::changed : outcome::done;
    }
    if (old->has_client_data()) {
        return outcome::has_data;
    }
    const bool is_settled = old->host().newest_proposal() <= host_.history().last_applied().at &&
                            !keys.has_unfinished();
    return is_settled ? outcome::done : outcome::busy;
}

void load_supervisor::propose_due() {
    const time_point now = host_.time_of_input().monotonic;
    std::map<tenant_id, time_point> next;
    for (const auto& [name, each] : directory_.loads()) {
        const auto known = deadlines_.find(each.id);
        if (known != deadlines_.end() && known->second <= now) {
            log(log_level::warning,
                "tenant load aborted because its command is silent tenant={}",
                name);
            host_.propose_own(encode(tenant_load{tenant_load::verb::abort, name, each.token}));
        } else {
            next[each.id] = known != deadlines_.end() ? known->second : now + silence_max;
        }
    }
    deadlines_ = std::move(next);
}

time_point load_supervisor::next_deadline(time_point latest) const {
    constexpr std::chrono::seconds interval{1};
    return directory_.loads().empty()
               ? latest
               : std::min<time_point>(latest, host_.time_of_input().monotonic + interval);
}

} // namespace conclave::tenants
