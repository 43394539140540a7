#include "server/ports/etcd/call_dispatcher.hpp"

#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/replica/containment.hpp"
#include "server/ports/etcd/connection.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::etcd {

void call_dispatcher::on_open(const connection_pointer& added, std::uint64_t seen_count) {
    connections_.emplace(added->number(), added);
    if (!replica_.on_open(
            added->number(), added->tenant(), added->peer_text(), added->is_encrypted()
        )) {
        added->cut_off();
    } else if (when_closed_) {
        added->stop();
    } else if (seen_count != change_count_) {
        added->set_available(is_available());
    }
}

void call_dispatcher::set_available(bool available) {
    if (available == is_available()) {
        return;
    }
    ++change_count_;
    // A connection may close at once, and be erased.
    for (const auto& [number, each] : std::unordered_map{connections_}) {
        each->set_available(available);
    }
}

void call_dispatcher::on_requests(const connection_pointer& from, session_requests& what) {
    for (const std::uint32_t stream : std::exchange(what.metrics, {})) {
        std::shared_ptr<const bytes> page;
        if (contain("collecting the metrics of the etcd port", [&] {
                page = replica_.metrics(from->number());
            })) {
            from->deliver_metrics(stream, std::move(page));
        } else {
            from->cut_off();
        }
    }
    begin_or_keep(from, what.calls);
    if (waiting_work* const waiting = find_waiting(*from);
        waiting != nullptr && !waiting->others.empty() &&
        !replica_.wants_call(view_of(*from, waiting->others.begin()->second))) {
        begin_from(waiting->reads, *from, what); // no batch may follow that gives it a turn
    }
    pass_or_keep(from, what.messages);
    if (!what.calls.empty() || !what.messages.empty()) {
        from->on_taken(what);
    }
    what.calls.clear();
    what.messages.clear();
    for (const std::uint32_t stream : what.gone) {
        give_up(from, stream);
    }
    what.gone.clear();
}

kv::call call_dispatcher::view_of(const connection& with, const started_call& call) {
    return {
        {with.number(), call.stream},
        call.what,
        call.request,
        call.needs_leader,
        call.is_health_check ? kv::server_caller : with.certified_user(),
        call.token,
        with.peer_text(),
        call.redirects};
}

call_dispatcher::waiting_work* call_dispatcher::find_waiting(const connection& of) {
    const auto found = waiting_places_.find(of.number());
    return found != waiting_places_.end() ? &*found->second : nullptr;
}

call_dispatcher::waiting_work& call_dispatcher::waiting_for(const connection_pointer& from) {
    const auto [place, is_new] = waiting_places_.try_emplace(from->number());
    if (is_new) {
        place->second = waiting_.insert(waiting_.end(), {from});
    }
    return *place->second;
}

/// Leaves in `calls` those that have begun. A stream begins at once, since its messages follow.
void call_dispatcher::begin_or_keep(
    const connection_pointer& from, std::vector<started_call>& calls
) {
    const auto is_stream = [](const started_call& each) {
        return kv::is_stream(each.what);
    };
    auto others = calls.begin();
    if (std::ranges::any_of(calls, is_stream)) {
        others = std::stable_partition(calls.begin(), calls.end(), is_stream);
    }
    const waiting_work* const waiting = find_waiting(*from);
    const auto end = waiting == nullptr || !waiting->has_calls() ? calls.end() : others;
    calls_.clear();
    for (auto each = calls.begin(); each != end; ++each) {
        calls_.push_back(view_of(*from, *each));
    }
    const bool is_wanted = !calls_.empty() && replica_.wants_call(calls_.front());
    const std::size_t begun_count = is_wanted ? replica_.begin(calls_) : 0;
    for (started_call& each : std::span{calls}.subspan(begun_count)) {
        const std::uint32_t stream = each.stream;
        waiting_work& kept = waiting_for(from);
        (kv::only_reads(each.what) ? kept.reads : kept.others).emplace(stream, std::move(each));
    }
    calls.resize(begun_count);
}

/// Leaves in `messages` those that the replica has got.
void call_dispatcher::pass_or_keep(
    const connection_pointer& from, std::vector<call_message>& messages
) {
    const waiting_work* const waiting = find_waiting(*from);
    std::size_t passed_count = 0;
    for (const call_message& each : messages) {
        const kv::call_id id{from->number(), each.stream};
        if ((waiting != nullptr && !waiting->messages.empty()) || !replica_.wants_message(id)) {
            break;
        }
        replica_.on_message(id, each.content);
        ++passed_count;
    }
    for (call_message& each : std::span{messages}.subspan(passed_count)) {
        waiting_for(from).messages[each.stream].push_back(std::move(each));
    }
    messages.resize(passed_count);
}

/// It needs no turn: it frees memory here or in the replica, which may be why that wants no calls.
void call_dispatcher::give_up(const connection_pointer& from, std::uint32_t stream) {
    session_requests dropped;
    if (waiting_work* const waiting = find_waiting(*from)) {
        for (call_queue* const queue : {&waiting->reads, &waiting->others}) {
            if (auto call = queue->extract(stream)) {
                dropped.calls.push_back(std::move(call.mapped()));
            }
        }
        if (auto messages = waiting->messages.extract(stream)) {
            std::ranges::move(messages.mapped(), std::back_inserter(dropped.messages));
        }
        from->on_taken(dropped);
    }
    if (dropped.calls.empty()) {
        ended_.push_back({from->number(), stream});
        report_ends();
    }
}

/// A connection can end with tens of thousands of calls. Each report causes another batch.
void call_dispatcher::report_ends() {
    constexpr std::size_t count_max = 256;
    for (; !ended_.empty() && reported_count_ < count_max; ++reported_count_) {
        const kv::call_id next = ended_.front();
        ended_.pop_front();
        next.stream != 0 ? replica_.on_gone(next) : replica_.on_closed(next.connection);
    }
}

void call_dispatcher::begin_from(call_queue& queue, const connection& of, session_requests& taken) {
    constexpr std::size_t offered_count_max = 128;
    while (!queue.empty() && replica_.wants_call(view_of(of, queue.begin()->second))) {
        calls_.clear();
        for (auto each = queue.begin(); each != queue.end() && calls_.size() < offered_count_max;
             ++each) {
            calls_.push_back(view_of(of, each->second));
        }
        for (std::size_t count = replica_.begin(calls_); count != 0; --count) {
            taken.calls.push_back(std::move(queue.extract(queue.begin()).mapped()));
        }
    }
}

/// @return false if the replica has taken nothing
bool call_dispatcher::take_turn(waiting_work& of) {
    session_requests taken;
    while (!of.messages.empty()) {
        auto next = of.messages.upper_bound(of.served_last);
        next = next == of.messages.end() ? of.messages.begin() : next;
        const kv::call_id id{of.from->number(), next->first};
        if (!replica_.wants_message(id)) {
            break;
        }
        of.served_last = next->first;
        replica_.on_message(id, next->second.front().content);
        taken.messages.push_back(std::move(next->second.front()));
        next->second.pop_front();
        if (next->second.empty()) {
            of.messages.erase(next);
        }
    }
    const bool has_older_read =
        of.others.empty() ||
        (!of.reads.empty() && of.reads.begin()->first < of.others.begin()->first);
    begin_from(has_older_read ? of.reads : of.others, *of.from, taken);
    begin_from(has_older_read ? of.others : of.reads, *of.from, taken);
    const bool has_taken = !taken.calls.empty() || !taken.messages.empty();
    if (has_taken) {
        of.from->on_taken(taken);
    }
    return has_taken;
}

/// Connections that get no turn keep their places before the others.
void call_dispatcher::give_turns() {
    auto next = waiting_.begin();
    for (std::size_t count = waiting_.size(); count != 0; --count) {
        const auto each = next++;
        const bool has_worked = take_turn(*each);
        if (!each->has_calls() && each->messages.empty()) {
            waiting_places_.erase(each->from->number());
            waiting_.erase(each);
        } else if (has_worked) {
            waiting_.splice(waiting_.end(), waiting_, each);
        }
    }
}

void call_dispatcher::on_sent(
    const connection& from, const std::vector<std::pair<std::uint32_t, std::size_t>>& sizes
) {
    for (const auto& [stream, size] : sizes) {
        replica_.on_sent({from.number(), stream}, size);
    }
}

void call_dispatcher::deliver(std::vector<kv::call_output> answers) {
    connection_pointer to;
    for (kv::call_output& each : answers) {
        // Answers of a connection mostly come together.
        if (to == nullptr || to->number() != each.to.connection) {
            to = find(each.to.connection);
        }
        if (to == nullptr) {
            continue;
        }
        std::vector<kv::call_output>& gathered = to->answers_of_core();
        if (gathered.empty()) {
            answered_.push_back(to);
        }
        gathered.push_back(std::move(each));
    }
    for (const connection_pointer& each : answered_) {
        each->deliver(std::exchange(each->answers_of_core(), {}));
    }
    answered_.clear();
    reported_count_ = 0;
    report_ends();
    give_turns();
}

/// Null if it is closed.
connection_pointer call_dispatcher::find(std::uint32_t number) {
    const auto at = connections_.find(number);
    return at == connections_.end() ? nullptr : at->second;
}

void call_dispatcher::on_closed(const connection& gone) {
    if (const auto place = waiting_places_.extract(gone.number())) {
        waiting_.erase(place.mapped());
    }
    ended_.push_back({gone.number(), 0});
    report_ends();
    connections_.erase(gone.number());
    report_closed();
}

void call_dispatcher::report_closed() {
    if (when_closed_ && connections_.empty() && !std::exchange(has_reported_, true)) {
        when_closed_();
    }
}

void call_dispatcher::stop(std::function<void()> when_closed) {
    when_closed_ = std::move(when_closed);
    // A connection may close at once, and be erased.
    for (const auto& [number, each] : std::unordered_map{connections_}) {
        each->stop();
    }
    report_closed();
}

void call_dispatcher::cut_off(std::uint32_t number) {
    if (const connection_pointer found = find(number)) {
        found->cut_off();
    }
}

void call_dispatcher::cut_off() {
    for (const auto& [number, each] : std::unordered_map{connections_}) {
        each->cut_off();
    }
}

} // namespace conclave::etcd
