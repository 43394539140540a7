#include "server/core/replica/applier.hpp"

#include "server/core/rows/steps.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <utility>

namespace conclave::replica {

namespace {

std::size_t memory_size_of(const zab::entry& which) {
    return sizeof which + which.body.size();
}

/// A server that falls behind applies more in each batch, but not so much that it misses
/// heartbeats.
std::size_t catching_up_steps(std::size_t committed_size) {
    constexpr std::size_t tolerated_size = std::size_t{16} << 20U;
    constexpr std::size_t size_per_step = 1024;
    constexpr std::size_t steps_max = 4000;
    return std::min(
        steps_max, (std::max(committed_size, tolerated_size) - tolerated_size) / size_per_step
    );
}

} // namespace

latency_histogram::duration age_of(const zab::entry& which, instant now) {
    constexpr std::int64_t hour_ms = 3'600'000;
    const std::int64_t proposed = std::clamp(which.time_ms, now.wall_ms - hour_ms, now.wall_ms);
    return std::chrono::milliseconds{now.wall_ms - proposed};
}

unfinished_entries applier::unfinished() const {
    unfinished_entries all;
    for (const service* each : shared_.services) {
        const unfinished_entries own = each->unfinished();
        if (own.oldest) {
            all.oldest = std::min(*own.oldest, all.oldest.value_or(*own.oldest));
        }
        all.size += own.size;
        all.is_stalled_by_disk |= own.is_stalled_by_disk;
        all.is_full |= own.is_full;
        all.can_be_saved &= own.can_be_saved;
    }
    return all;
}

/// The history of a server that has stopped may be replaced already.
bool applier::has_work() const {
    if (committed_.empty() || shared_.core->current_role() == zab::role::stopped) {
        return false;
    }
    return committed_.front()->kind != zab::entry_kind::application ||
           writes_.room().accepts(
               shared_.is_within_entry ? work::rest_of_entry : work::next_entry
           ) ||
           !unfinished().can_be_saved;
}

void applier::end_batch() {
    zab::core& core = *shared_.core;
    shared_.turns.applying_steps() +=
        core.is_catching_up() ? 0 : catching_up_steps(committed_size_);
    core.set_congested(checkpoints_.is_congested(committed_size_ + unfinished().size));
}

// ---- entries ----

void applier::apply_committed() {
    zab::core& core = *shared_.core;
    while (core.has_events() || (has_work() && shared_.turns.applying_steps() != 0)) {
        const std::vector<zab::barrier_result> barriers = core.take_barriers();
        for (zab::shared_entry& each : core.take_committed()) {
            if (counters& all = shared_.counted; shared_.is_serving()) {
                (shared_.is_leading() ? all.quorum_delay : all.commit_delay)
                    .add(age_of(*each, shared_.now));
            }
            committed_size_ += memory_size_of(*each);
            committed_.push_back(std::move(each));
        }
        apply_some();
        for (const zab::barrier_result& each : barriers) {
            on_barrier(each);
        }
    }
}

void applier::apply_some() {
    std::size_t& steps = shared_.turns.applying_steps();
    for (std::size_t index = 0; has_work() && steps != 0; ++index) {
        const bool was_begun = shared_.is_within_entry;
        if (index % rows::prefetch_count_max == 0 && committed_.size() > 1 && !was_begun) {
            expect(committed_);
        }
        shared_.is_within_entry = !advance(*committed_.front());
        if (shared_.is_within_entry) {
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

void applier::expect(const std::deque<zab::shared_entry>& next) const {
    for (const service* each : shared_.services) {
        each->expect(next, std::min(next.size(), rows::prefetch_count_max));
    }
}

bool applier::advance(const zab::entry& committed) {
    if (committed.kind != zab::entry_kind::application || shared_.configured.is_witness()) {
        return true;
    }
    own_write* const own = writes_.find_own(committed);
    return (own != nullptr ? *own->owner : owner_of(committed)).advance(committed, own);
}

void applier::replay(const zab::entry& committed, function_ref<void()> between_steps) {
    while (!advance(committed)) {
        between_steps();
    }
    apply(committed);
    between_steps();
}

service& applier::owner_of(const zab::entry& committed) const {
    const auto owner = std::ranges::find_if(shared_.services, [&](service* each) {
        return each->takes(committed);
    });
    CONCLAVE_ASSERT(owner != shared_.services.end());
    return **owner;
}

void applier::apply(const zab::entry& committed) {
    CONCLAVE_ASSERT(committed.at > shared_.last_applied());
    checkpoints_.on_applied(committed);
    const bool is_witness = shared_.configured.is_witness();
    const zxid known = shared_.history.members().stable.configured;
    if (!shared_.history.advance_to(committed)) {
        diverged(committed.at, "its EpochStart cannot be decoded");
    }
    if (shared_.history.has_just_jumped() && !is_witness) {
        for (service* each : shared_.services) {
            each->on_restored(shared_.history.restore_epoch());
        }
    }
    const bool is_own = writes_.find_own(committed) != nullptr;
    if (committed.kind != zab::entry_kind::application) {
        if (committed.kind == zab::entry_kind::membership && is_own) {
            members_.await_activation(writes_.take_own(committed));
        }
        members_.on_applied(committed, known);
    } else if (is_own) {
        own_write own = writes_.take_own(committed);
        own.owner->apply(committed, &own);
        ++shared_.counted.commits;
    } else if (!is_witness) {
        writes_.on_other_applied(committed);
        owner_of(committed).apply(committed, nullptr);
        ++shared_.counted.commits;
    }
    digests_.on_applied(committed.at);
    if (shared_.core == nullptr) {
        return;
    }
    shared_.core->applied(committed.at);
    while (const std::optional<std::uint64_t> token = barriers_.take_applied(committed.at)) {
        complete_barrier(*token, true);
    }
    for (service* each : shared_.services) {
        each->on_applied();
    }
}

// ---- barriers ----

std::uint64_t applier::begin_barrier(barrier_request what) {
    const std::uint64_t token = writes_.own().draw_sequence();
    barriers_.add(token, what);
    shared_.core->barrier(token);
    return token;
}

void applier::repeat_barriers() {
    for (const std::uint64_t token : barriers_.unconfirmed()) {
        shared_.core->barrier(token);
    }
}

/// A barrier that failed is repeated under the next leader. Its client has got no answer yet.
void applier::on_barrier(const zab::barrier_result& result) {
    if (!barriers_.contains(result.token)) {
        return; // it was repeated, and is reached already
    }
    const bool is_confirmed = result.is_confirmed && !shared_.configured.is_witness();
    const bool is_reached = is_confirmed && result.at <= shared_.last_applied();
    if (is_reached || barriers_.at(result.token).wants_first_result) {
        complete_barrier(result.token, is_confirmed);
    } else if (is_confirmed) {
        barriers_.confirm(result.token, result.at);
        const barrier_request asked = barriers_.at(result.token);
        if (asked.owner != nullptr) {
            asked.owner->on_barrier_confirmed(result.token, asked.subject);
        }
    } else if (shared_.is_serving()) {
        shared_.core->barrier(result.token);
    }
}

void applier::complete_barrier(std::uint64_t token, bool is_confirmed) {
    if (const auto asked = barriers_.take(token); asked && asked->owner != nullptr) {
        asked->owner->on_barrier(token, asked->subject, is_confirmed);
    }
}

} // namespace conclave::replica
