/// Committed entries go to the services that own them.
#include "server/core/replica/replica.hpp"
#include "server/core/rows/steps.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <utility>

namespace conclave::replica {

namespace {

std::size_t memory_size_of(const zab::entry& which) {
    return sizeof which + which.body.size();
}

} // namespace

unfinished_entries replica::unfinished() const {
    unfinished_entries all;
    for (const service* each : services_) {
        const unfinished_entries own = each->unfinished();
        const bool can_be_saved = all.can_be_saved && own.can_be_saved;
        all = own.oldest ? own : all;
        all.can_be_saved = can_be_saved;
    }
    return all;
}

/// The history of a server that has stopped may be replaced already.
bool replica::has_to_apply() const {
    if (committed_.empty() || core_->current_role() == zab::role::stopped) {
        return false;
    }
    return committed_.front()->kind != zab::entry_kind::application ||
           !limits_.must_save_first(is_within_entry_) || !unfinished().can_be_saved;
}

/// Another clock has set the time of the entry, and may be wrong.
latency_histogram::duration replica::age_of(const zab::entry& which) const {
    constexpr std::int64_t hour_ms = 3'600'000;
    const std::int64_t proposed = std::clamp(which.time_ms, now_.wall_ms - hour_ms, now_.wall_ms);
    return std::chrono::milliseconds{now_.wall_ms - proposed};
}

void replica::apply_committed() {
    for (zab::shared_entry& each : core_->take_committed()) {
        if (is_serving()) {
            (is_leading() ? counters_.quorum_delay : counters_.commit_delay).add(age_of(*each));
        }
        committed_size_ += memory_size_of(*each);
        committed_.push_back(std::move(each));
    }
    std::size_t& steps = turns_.applying_steps();
    for (std::size_t index = 0; has_to_apply() && steps != 0; ++index) {
        if (index % rows::prefetch_count_max == 0 && committed_.size() > 1 && !is_within_entry_) {
            for (const service* each : services_) {
                each->expect(committed_, std::min(committed_.size(), rows::prefetch_count_max));
            }
        }
        const bool was_begun = is_within_entry_;
        is_within_entry_ = !advance(*committed_.front());
        if (is_within_entry_) {
            steps = 0;
            return;
        }
        const zab::shared_entry next = std::move(committed_.front());
        committed_.pop_front();
        committed_size_ -= memory_size_of(*next);
        apply(*next);
        // After a long entry, those that have waited for a whole state get the rest of the batch.
        rows::spend(steps, was_begun ? steps : 1 + next->body.size() / rows::entry_bytes_per_step);
    }
}

bool replica::advance(const zab::entry& committed) {
    if (committed.kind != zab::entry_kind::application || is_witness()) {
        return true;
    }
    own_write* const own = is_own(committed) ? &writes_.oldest() : nullptr;
    return (own != nullptr ? *own->owner : owner_of(committed)).advance(committed, own);
}

/// Applies an entry before the start.
void replica::replay(const zab::entry& committed, function_ref<void()> between_steps) {
    while (!advance(committed)) {
        between_steps();
    }
    apply(committed);
    between_steps();
}

service& replica::owner_of(const zab::entry& committed) const {
    const auto owner =
        std::ranges::find_if(services_, [&](service* each) { return each->takes(committed); });
    CONCLAVE_ASSERT(owner != services_.end());
    return **owner;
}

void replica::apply(const zab::entry& committed) {
    CONCLAVE_ASSERT(committed.at > last_applied());
    checkpoints_.count_transaction();
    const zxid known = members_in_force().configured;
    if (!history_.advance_to(committed)) {
        diverged(committed.at, "its EpochStart cannot be decoded");
    }
    if (history_.has_just_jumped() && !is_witness()) {
        for (service* each : services_) {
            each->on_restored(history_.restore_epoch());
        }
    }
    if (committed.kind != zab::entry_kind::application) {
        const bool is_asked_here =
            committed.kind == zab::entry_kind::membership && is_own(committed);
        if (is_asked_here) {
            member_changes_.await_activation(writes_.take_committed(committed.from.sequence));
        }
        member_changes_.on_applied(committed, known);
    } else if (is_own(committed)) {
        own_write own = writes_.take_committed(committed.from.sequence);
        forward_window_.on_applied(committed.from.sequence, now_.monotonic);
        own.owner->apply(committed, &own);
        ++counters_.commits;
    } else if (!is_witness()) {
        forwarded_.on_applied(committed.body.size());
        owner_of(committed).apply(committed, nullptr);
        ++counters_.commits;
    }
    digests_.on_applied(last_applied());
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
