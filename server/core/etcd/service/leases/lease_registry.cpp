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

lease_registry::lease_registry(std::chrono::seconds checkpoint_interval)
    : leases_({tick}), checkpoints_(checkpoint_interval) {}

void lease_registry::open(const kv::granted_lease& which, replica::time_point now) {
    leases_.open(which.id, std::min(std::chrono::seconds{which.ttl}, timeout_max), now);
    checkpoints_.open(which);
}

std::vector<lease_registry::addressed_answers> lease_registry::close(kv::lease_id which) {
    leases_.close(which);
    checkpoints_.close(which);
    proposed_ends_.erase(which);
    std::vector<addressed_answers> answers;
    const auto [first, last] = awaiting_entry_.equal_range(which);
    for (auto each = first; each != last; ++each) {
        add_answer(answers, each->second.from, {each->second.what.number, 0, 0});
    }
    awaiting_entry_.erase(first, last);
    return answers;
}

void lease_registry::on_checkpoints(const lease_checkpoint_request& logged, epoch in) {
    for (const lease_checkpoint& each : logged.checkpoints) {
        checkpoints_.on_applied(each, in);
        ask_again_about(kv::lease_id{each.id});
    }
}

void lease_registry::restart(epoch begun, epoch previous, replica::time_point now) {
    begun_ = begun;
    leases_.restart_all(now);
    checkpoints_.restart(previous, leases_, now);
    const auto is_earlier = [begun](const asked_lease& each) {
        return each.in < begun;
    };
    std::erase_if(unasked_, is_earlier);
    for (auto& [token, asked] : asked_) {
        std::erase_if(asked, is_earlier);
    }
    awaiting_entry_.clear();
    proposed_ends_.clear();
    for (const auto& [from, questions] : std::exchange(early_, {})) {
        if (questions.in >= begun) {
            receive(from, questions, now);
        }
    }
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
    checkpoints_.withdraw(which, now);
    ask_again_about(which);
}

void lease_registry::ask_again_about(kv::lease_id which) {
    while (const auto waiting = awaiting_entry_.extract(which)) {
        unasked_.push_back(waiting.mapped());
        unasked_.back().has_awaited_entry = true;
    }
}

void lease_registry::receive(
    server_id from, const lease_questions_message& what, replica::time_point now
) {
    if (what.in > begun_) {
        early_.emplace_back(from, what);
        return;
    }
    unasked_since_ = unasked_.empty() ? now : unasked_since_;
    for (const lease_question& each : what.questions) {
        if (each.renews) {
            leases_.touch(kv::lease_id{each.lease}, now);
            checkpoints_.withdraw(kv::lease_id{each.lease}, now);
        }
        unasked_.push_back({from, what.in, each});
    }
}

/// The renewals of a stream keep their order if all of them wait for a withdrawal. But a slow
/// commit must not cost a client its short leases.
bool lease_registry::wants_barrier(replica::time_point now) const {
    constexpr std::chrono::milliseconds wait_max{500};
    return !unasked_.empty() && (!checkpoints_.has_outdated() || now - unasked_since_ >= wait_max);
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
        if (known != nullptr &&
            ((known->closing && each.what.renews) || checkpoints_.is_outdated(id))) {
            awaiting_entry_.emplace(id, each);
        } else {
            if (each.what.renews) {
                leases_.touch(id, now); // clients count from the answer, however late it is
            }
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
        const bool is_due = each.what.renews && lives && !waiting.contains(each.from) &&
                            !checkpoints_.is_outdated(id);
        if (is_due) {
            leases_.touch(id, now);
            add_answer(answers, each.from, answer_of(each.what, now));
        }
        return is_due;
    };
    if (const auto confirmed = asked_.find(token); confirmed != asked_.end()) {
        std::erase_if(confirmed->second, try_answer);
    }
    return answers;
}

/// The answer to a waiting renewal would promise more time than a checkpoint leaves. And a question
/// that has waited for one withdrawal must not meet the next: with slow commits, that never ends.
std::set<kv::lease_id> lease_registry::leases_that_await_answers() const {
    std::set<kv::lease_id> found;
    const auto note = [&found](const std::vector<asked_lease>& questions) {
        for (const asked_lease& each : questions) {
            if (each.what.renews || each.has_awaited_entry) {
                found.insert(kv::lease_id{each.what.lease});
            }
        }
    };
    note(unasked_);
    for (const auto& [token, questions] : asked_) {
        note(questions);
    }
    return found;
}

lease_checkpoint_request lease_registry::take_checkpoints(
    function_ref<bool(kv::lease_id)> may_have_one, replica::time_point now
) {
    std::optional<std::set<kv::lease_id>> excluded; // most ticks look at no lease
    const auto may_get_one = [&](kv::lease_id each) {
        if (!excluded) {
            excluded = leases_that_await_answers();
        }
        return !excluded->contains(each) && may_have_one(each);
    };
    return checkpoints_.take_due(leases_, may_get_one, now);
}

std::optional<replica::time_point> lease_registry::next_deadline(const replica::expiry_delay& by
) const {
    const std::optional<replica::time_point> expiry = by.next_deadline(leases_);
    const std::optional<replica::time_point> checkpoint = checkpoints_.next_deadline();
    return expiry && checkpoint ? std::min(expiry, checkpoint) : expiry ? expiry : checkpoint;
}

lease_answer lease_registry::answer_of(const lease_question& asked, replica::time_point now) const {
    const replica::expiring_state* const known = leases_.find(kv::lease_id{asked.lease});
    if (known == nullptr) {
        return {asked.number, 0, 0};
    }
    using std::chrono::seconds;
    const auto ttl = std::chrono::duration_cast<seconds>(known->timeout);
    const auto remaining = std::chrono::duration_cast<seconds>(leases_.time_left(*known, now));
    return {asked.number, ttl.count(), remaining.count()};
}

} // namespace conclave::etcd
