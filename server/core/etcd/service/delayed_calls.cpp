#include "server/core/etcd/service/delayed_calls.hpp"

#include "server/core/etcd/kv/messages/answer_size.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"

#include <algorithm>
#include <deque>

namespace conclave::etcd {

replica::prefix_budgets::claim delayed_calls::claim_of(const kv::call& what) {
    replica::prefix_budgets::claim made{turns_.budgets()};
    kv::for_each_operation(what.what, what.request, [&](const auto& operation, std::size_t size) {
        made.add(operation.key, operation.is_change, size);
    });
    if (made.prefix().empty() && kv::is_write(what.what) && what.what != kv::method::txn) {
        made.add({}, true, what.request.size()); // only the rates of a tenant cover it
    }
    return made;
}

delayed_calls::admission
delayed_calls::admit(const kv::call& what, time_point now, call_filter is_allowed) {
    auto claim = claim_of(what);
    if (claim.prefix().empty() || !is_allowed(what)) {
        return admission::passes;
    }
    const queue_key key{what.id.connection, claim.prefix(), what.what};
    auto place = by_key_.find(key);
    const bool is_first = place == by_key_.end();
    std::size_t& debt = turns_.writable_account(what.id.connection).calls.unpaid_size;
    if (is_first && debt == 0 && may_run_more(key) && claim.pay(now)) {
        note_running(key, what, claim.answer_share());
        return admission::passes;
    }
    if (!has_room_for(what)) {
        return admission::has_no_room;
    }
    claim.note_delay();
    if (is_first) {
        claim.add_debt(debt);
        place = by_key_
                    .emplace(
                        key, queues_.insert(queues_.end(), {key, claim.due(), {}, std::move(claim)})
                    )
                    .first;
    }
    const std::size_t size =
        place->second->calls.emplace(what.id.stream, kept_call{what}).first->second.size();
    sizes_[what.id.connection] += size;
    size_ += size;
    by_call_.emplace(what.id, place->second);
    return admission::waits;
}

/// A connection with a few small calls has room, whatever the others hold.
bool delayed_calls::has_room_for(const kv::call& what) const {
    constexpr std::size_t small_size_max = std::size_t{32} << 10U;
    const auto found = sizes_.find(what.id.connection);
    const std::size_t own = what.request.size() + (found != sizes_.end() ? found->second : 0);
    return own <= small_size_max || (own <= size_max_ / 4 && size_ < size_max_);
}

bool delayed_calls::may_run_more(const queue_key& of) const {
    const auto found = weights_.find(of);
    return found == weights_.end() || found->second < kv::answer_weight_max;
}

void delayed_calls::note_running(const queue_key& of, const kv::call& what, double answer_share) {
    const auto by_rate =
        static_cast<std::size_t>(std::min(answer_share, 1.0) * kv::answer_weight_max);
    if (const std::size_t weight = by_rate + kv::answer_weight(what.what, what.request);
        weight != 0) {
        const weight_map::iterator sum = weights_.try_emplace(of).first;
        sum->second += weight;
        running_.try_emplace(what.id, sum, weight);
    }
}

void delayed_calls::on_ended(kv::call_id which) {
    if (const auto ended = running_.extract(which)) {
        if (const auto [sum, weight] = ended.mapped(); (sum->second -= weight) == 0) {
            weights_.erase(sum);
        }
    }
}

bool delayed_calls::has_due(time_point now, call_filter may_begin) const {
    return std::ranges::any_of(queues_, [&](const queue& each) {
        return each.due <= now && may_run_more(each.key) &&
               may_begin(each.calls.begin()->second.view());
    });
}

void delayed_calls::release(
    time_point now, call_filter may_begin, function_ref<void(const kv::call&)> begin
) {
    if (queues_.empty()) {
        return;
    }
    std::deque<queue_list::iterator> ready;
    for (auto each = queues_.begin(); each != queues_.end(); ++each) {
        if (each->due <= now) {
            ready.push_back(each);
        }
    }
    for (; !ready.empty(); ready.pop_front()) {
        const queue_list::iterator next = ready.front();
        const kv::call first = next->calls.begin()->second.view();
        if (!may_run_more(next->key) || !may_begin(first)) {
            continue;
        }
        if (!next->unpaid) {
            next->unpaid.emplace(claim_of(first))
                .add_debt(turns_.writable_account(first.id.connection).calls.unpaid_size);
        }
        next->due = next->unpaid->due();
        if (next->due > now) {
            continue;
        }
        const bool is_paid = next->unpaid->pay(now, 1);
        if (!is_paid || next->calls.size() > 1) {
            queues_.splice(queues_.end(), queues_, next);
            ready.push_back(next);
        }
        if (!is_paid) {
            turns_.spend(first.id.connection, 1, [&] {
                return kv::summarize(first.what, first.request);
            });
            continue;
        }
        note_running(next->key, first, next->unpaid->answer_share());
        const kept_call released = remove(next, first.id.stream);
        begin(released.view());
    }
}

kept_call delayed_calls::remove(queue_list::iterator from, std::uint32_t stream) {
    if (from->calls.begin()->first == stream) {
        drop_claim(*from);
    }
    kept_call removed = std::move(from->calls.extract(stream).mapped());
    by_call_.erase(removed.id);
    size_ -= removed.size();
    if ((sizes_.at(removed.id.connection) -= removed.size()) == 0) {
        sizes_.erase(removed.id.connection);
    }
    if (from->calls.empty()) {
        by_key_.erase(from->key);
        queues_.erase(from);
    }
    return removed;
}

void delayed_calls::look_again(time_point now) {
    for (queue& each : queues_) {
        each.due = now;
        drop_claim(each);
    }
}

void delayed_calls::drop_claim(queue& of) {
    if (const std::uint32_t connection = std::get<0>(of.key);
        of.unpaid && turns_.is_open(connection)) {
        turns_.writable_account(connection).calls.unpaid_size += of.unpaid->debt();
    }
    of.unpaid.reset();
}

void delayed_calls::forget(kv::call_id gone) {
    on_ended(gone);
    if (const auto found = by_call_.find(gone); found != by_call_.end()) {
        remove(found->second, gone.stream);
    }
}

std::optional<delayed_calls::time_point> delayed_calls::next_deadline(time_point now) const {
    std::optional<time_point> next;
    for (const queue& each : queues_) {
        next = each.due > now ? std::min(next.value_or(each.due), each.due) : next;
    }
    return next;
}

} // namespace conclave::etcd
