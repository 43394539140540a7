/// Committed entries go to the services that own them.
#include "server/core/replica/replica.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <utility>

namespace conclave::replica {

void replica::apply(const zab::entry& committed) {
    CONCLAVE_ASSERT(committed.at > last_applied());
    checkpoints_.count_transaction();
    const zxid known = members_in_force().configured;
    if (!history_.advance_to(committed)) {
        diverged(committed.at, "its EpochStart cannot be decoded");
    }
    if (committed.kind != zab::entry_kind::application) {
        apply_members(committed, known);
    } else if (is_own(committed)) {
        own_write own = writes_.take_committed(committed.from.sequence);
        own.owner->apply(committed, &own);
        ++counters_.commits;
    } else {
        const auto owner =
            std::ranges::find_if(services_, [&](service* each) { return each->takes(committed); });
        CONCLAVE_ASSERT(owner != services_.end());
        forwarded_.on_applied(committed.body.size());
        (*owner)->apply(committed, nullptr);
        ++counters_.commits;
    }
    note_digest();
    if (core_ == nullptr) {
        return;
    }
    core_->applied(committed.at);
    while (const std::optional<std::uint64_t> token = barriers_.take_applied(last_applied())) {
        complete_barrier(*token, true);
    }
    for (service* each : services_) {
        each->on_applied();
    }
}

/// It answers a request that was made here.
bool replica::is_own(const zab::entry& committed) const {
    return !writes_.empty() && committed.from.sequence != 0 &&
           committed.from.boot == settings_.boot && committed.from.server == settings_.self;
}

} // namespace conclave::replica
