#include "server/ports/etcd/call_dispatcher.hpp"

#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/replica/containment.hpp"
#include "server/ports/etcd/connection.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::etcd {

void call_dispatcher::on_open(const connection_pointer& added) {
    connections_.emplace(added->number(), added);
    if (when_closed_) {
        added->stop();
    }
}

void call_dispatcher::on_requests(const connection_pointer& from, session_requests& what) {
    for (const std::uint32_t stream : std::exchange(what.metrics, {})) {
        std::shared_ptr<const bytes> page;
        if (contain("collecting the metrics of the etcd port", [&] {
                page = replica_.metrics();
            })) {
            from->deliver_metrics(stream, std::move(page));
        } else {
            from->cut_off();
        }
    }
    if (waiting_.empty() && replica_.wants_calls()) {
        begin(from, what);
    } else {
        for (started_call& each : what.calls) {
            waiting_for(from, each.stream).calls.push_back(std::move(each));
        }
        for (call_message& each : what.messages) {
            waiting_for(from, each.stream).messages.push_back(std::move(each));
        }
    }
    what.calls.clear();
    what.messages.clear();
    for (const std::uint32_t stream : what.gone) {
        give_up(from, stream);
    }
    what.gone.clear();
}

session_requests&
call_dispatcher::waiting_for(const connection_pointer& from, std::uint32_t stream) {
    const kv::call_id id{from->number(), stream};
    const auto [place, is_new] = waiting_places_.try_emplace(id);
    if (is_new) {
        place->second = waiting_.insert(waiting_.end(), {from, id});
    }
    return place->second->what;
}

/// Never waits: it frees memory here or in the replica, which may be why that wants no calls.
void call_dispatcher::give_up(const connection_pointer& from, std::uint32_t stream) {
    const kv::call_id id{from->number(), stream};
    bool has_begun = true;
    if (const auto place = waiting_places_.extract(id)) {
        has_begun = place.mapped()->what.calls.empty();
        from->on_taken(place.mapped()->what);
        waiting_.erase(place.mapped());
    }
    if (has_begun) {
        replica_.on_gone(id);
    }
}

void call_dispatcher::begin(const connection_pointer& with, const session_requests& what) {
    const std::uint32_t number = with->number();
    if (!what.calls.empty()) {
        calls_.clear();
        for (const started_call& each : what.calls) {
            const bytes_view user =
                each.is_health_check ? kv::server_caller : with->certified_user();
            calls_.push_back(
                {{number, each.stream},
                 each.what,
                 each.request,
                 each.needs_leader,
                 user,
                 each.token,
                 with->peer_text()}
            );
        }
        replica_.begin(calls_);
    }
    for (const call_message& each : what.messages) {
        replica_.on_message({number, each.stream}, each.content);
    }
    if (!what.calls.empty() || !what.messages.empty()) {
        with->on_taken(what);
    }
}

/// Calls of a connection that follow each other begin together, up to about a read's worth.
void call_dispatcher::begin_waiting() {
    constexpr std::size_t count_max = 256;
    constexpr std::size_t size_max = std::size_t{64} << 10U;
    while (!waiting_.empty() && replica_.wants_calls()) {
        const connection_pointer from = waiting_.front().from;
        session_requests next;
        std::size_t size = 0;
        while (!waiting_.empty() && waiting_.front().from == from && size < size_max &&
               next.calls.size() + next.messages.size() < count_max) {
            session_requests& first = waiting_.front().what;
            size += first.calls.empty() ? 0 : first.calls.front().request.size();
            std::ranges::move(first.calls, std::back_inserter(next.calls));
            std::ranges::move(first.messages, std::back_inserter(next.messages));
            waiting_places_.erase(waiting_.front().id);
            waiting_.pop_front();
        }
        begin(from, next);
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
    begin_waiting();
}

/// Null if it is closed.
connection_pointer call_dispatcher::find(std::uint32_t number) {
    const auto at = connections_.find(number);
    return at == connections_.end() ? nullptr : at->second;
}

void call_dispatcher::on_closed(const connection& gone) {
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

void call_dispatcher::cut_off() {
    for (const auto& [number, each] : std::unordered_map{connections_}) {
        each->cut_off();
    }
}

} // namespace conclave::etcd
