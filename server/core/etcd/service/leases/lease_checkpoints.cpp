#include "server/core/etcd/service/leases/lease_checkpoints.hpp"

#include <algorithm>
#include <utility>

namespace conclave::etcd {

namespace {

constexpr std::size_t checkpoint_count_max = 1000; ///< in one entry

} // namespace

void lease_checkpoints::open(const kv::granted_lease& which) {
    if (which.ttl > interval_.count()) {
        long_leases_.try_emplace(which.id);
    }
}

void lease_checkpoints::on_applied(const lease_checkpoint& logged, epoch in) {
    const kv::lease_id id{logged.id};
    if (logged.remaining_ttl == 0) {
        outdated_.erase(id);
    }
    if (const auto found = long_leases_.find(id); found != long_leases_.end()) {
        found->second.remaining = std::chrono::seconds{logged.remaining_ttl};
        found->second.logged_in = in;
    }
}

/// A client that could not renew for lack of a leader gets at least one interval to do so.
void lease_checkpoints::restart(epoch previous, deadlines& leases, replica::time_point now) {
    for (auto& [id, each] : long_leases_) {
        each.is_proposed = false;
        if (each.remaining.count() > 0 && each.logged_in == previous) {
            leases.shorten(id, std::max(each.remaining, interval_), now);
        }
    }
    outdated_.clear();
    to_withdraw_.clear();
    passed_until_.reset();
    due_ = now;
}

void lease_checkpoints::withdraw(kv::lease_id which, replica::time_point now) {
    const auto found = long_leases_.find(which);
    if (found != long_leases_.end() && std::exchange(found->second.is_proposed, false)) {
        outdated_.insert(which);
        to_withdraw_.push_back(which);
        withdrawn_at_ = now;
    }
}

lease_checkpoint_request lease_checkpoints::take_due(
    const deadlines& leases, function_ref<bool(kv::lease_id)> may_have_one, replica::time_point now
) {
    if (to_withdraw_.empty() && now >= due_) {
        return continue_pass(leases, may_have_one, now);
    }
    lease_checkpoint_request due;
    while (!to_withdraw_.empty() && due.checkpoints.size() < checkpoint_count_max) {
        due.checkpoints.push_back({to_withdraw_.back().value, 0});
        to_withdraw_.pop_back();
    }
    return due;
}

/// The pauses keep the log at a thousand checkpoints per second on average, however many leases
/// there are.
lease_checkpoint_request lease_checkpoints::continue_pass(
    const deadlines& leases, function_ref<bool(kv::lease_id)> may_have_one, replica::time_point now
) {
    constexpr std::chrono::milliseconds pause_per_entry{100};
    constexpr std::chrono::milliseconds pause_per_lease{1};
    lease_checkpoint_request due;
    auto next = passed_until_ ? long_leases_.upper_bound(*passed_until_) : long_leases_.begin();
    for (std::size_t count = 0; next != long_leases_.end() && count < checkpoint_count_max;
         ++next, ++count) {
        const kv::lease_id id = next->first;
        const replica::expiring_state& state = *leases.find(id);
        const auto remaining =
            std::chrono::ceil<std::chrono::seconds>(leases.time_left(state, now));
        if (!may_have_one(id)) {
            withdraw(id, now);
        } else if (!state.closing && !is_outdated(id) && remaining + interval_ <= state.timeout) {
            due.checkpoints.push_back({id.value, std::max<std::int64_t>(remaining.count(), 1)});
            next->second.is_proposed = true;
        }
        passed_until_ = id;
    }
    if (next != long_leases_.end()) {
        due_ = now + pause_per_entry;
    } else {
        passed_until_.reset();
        due_ = now + interval_ + std::ssize(long_leases_) * pause_per_lease;
    }
    return due;
}

std::optional<replica::time_point> lease_checkpoints::next_deadline() const {
    if (!to_withdraw_.empty()) {
        return withdrawn_at_;
    }
    return long_leases_.empty() ? std::nullopt : std::optional{due_};
}

} // namespace conclave::etcd
