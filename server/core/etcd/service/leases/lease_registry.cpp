#include "server/core/etcd/service/leases/lease_registry.hpp"

#include <algorithm>

namespace conclave::etcd {

namespace {

/// So that times stay exact to a second; finer than a session's, of which there are many more.
constexpr std::chrono::milliseconds tick{1};

void add_answer(
    std::vector<lease_registry::addressed_answers>& all, server_id to, const lease_answer& answer
) {
    const auto known =
        std::find_if(all.begin(), all.end(), [to](const auto& each) { return each.first == to; });
    if (known != all.end()) {
        known->second.push_back(answer);
    } else {
        all.push_back({to, {answer}});
    }
}

} // namespace

lease_registry::lease_registry() : leases_({tick}) {}

void lease_registry::open(const kv::granted_lease& which, replica::time_point now) {
    leases_.open(which.id, std::min(std::chrono::seconds{which.ttl}, timeout_max), now);
}

std::vector<lease_registry::addressed_answers> lease_registry::close(kv::lease_id which) {
    leases_.close(which);
    proposed_ends_.erase(which);
    std::vector<addressed_answers> answers;
    const auto [first, last] = awaiting_close_.equal_range(which);
    for (auto each = first; each != last; ++each) {
        add_answer(answers, each->second.from, {each->second.what.number, 0, 0});
    }
    awaiting_close_.erase(first, last);
    return answers;
}

void lease_registry::restart(epoch begun, replica::time_point now) {
    leases_.restart_all(now);
    const auto is_earlier = [begun](const asked_lease& each) {
        return each.in < begun;
    };
    std::erase_if(unasked_, is_earlier);
    for (auto& [token, asked] : asked_) {
        std::erase_if(asked, is_earlier);
    }
    awaiting_close_.clear();
    proposed_ends_.clear();
}

void lease_registry::mark_closing(kv::lease_id which) {
    if (leases_.find(which) != nullptr) {
        leases_.mark_closing(which);
        proposed_ends_.insert(which);
    }
}

void lease_registry::spare(kv::lease_id which, replica::time_point now) {
    if (proposed_ends_.extract(which).empty() || proposed_ends_.contains(which)) {
        return;
    }
    const auto timeout = leases_.find(which)->timeout;
    leases_.close(which);
    leases_.open(which, timeout, now);
    while (const auto waiting = awaiting_close_.extract(which)) {
        unasked_.push_back(waiting.mapped());
    }
}

void lease_registry::receive(
    server_id from, const lease_questions_message& what, replica::time_point now
) {
    for (const lease_question& each : what.questions) {
        if (each.renews) {
            leases_.touch(kv::lease_id{each.lease}, now);
        }
        unasked_.push_back({from, what.in, each});
    }
}

void lease_registry::assign_barrier(std::uint64_t token) {
    asked_.emplace(token, std::exchange(unasked_, {}));
}

std::vector<lease_registry::addressed_answers>
lease_registry::answer(std::uint64_t token, replica::time_point now) {
    std::vector<addressed_answers> answers;
    const auto confirmed = asked_.extract(token);
    if (confirmed.empty()) {
        return answers;
    }
    for (const asked_lease& each : confirmed.mapped()) {
        const kv::lease_id id{each.what.lease};
        const replica::expiring_state* const known = leases_.find(id);
        if (known != nullptr && known->closing && each.what.renews) {
            awaiting_close_.emplace(id, each);
        } else {
            add_answer(answers, each.from, answer_of(each.what, now));
        }
    }
    return answers;
}

std::vector<lease_registry::addressed_answers> lease_registry::answer_renewals(
    std::uint64_t token,
    replica::time_point now,
    function_ref<bool(kv::lease_id)> may_end,
    bool may_overtake
) {
    std::vector<addressed_answers> answers;
    std::set<server_id> waiting;
    const auto try_answer = [&](const asked_lease& each) {
        const kv::lease_id id{each.what.lease};
        const replica::expiring_state* const known = leases_.find(id);
        const bool lives = known != nullptr && !known->closing && !may_end(id);
        if (each.what.renews && !lives && !may_overtake) {
            waiting.insert(each.from);
        }
        const bool is_due = each.what.renews && lives && !waiting.contains(each.from);
        if (is_due) {
            add_answer(answers, each.from, answer_of(each.what, now));
        }
        return is_due;
    };
    if (const auto confirmed = asked_.find(token); confirmed != asked_.end()) {
        std::erase_if(confirmed->second, try_answer);
    }
    return answers;
}

lease_answer lease_registry::answer_of(const lease_question& asked, replica::time_point now) const {
    const replica::expiring_state* const known = leases_.find(kv::lease_id{asked.lease});
    if (known == nullptr) {
        return {asked.number, 0, 0};
    }
    using std::chrono::seconds;
    const auto ttl = std::chrono::duration_cast<seconds>(known->timeout);
    const auto remaining = std::chrono::duration_cast<seconds>(
        std::max(known->deadline - tick - now, replica::time_point{})
    );
    return {asked.number, ttl.count(), remaining.count()};
}

} // namespace conclave::etcd
