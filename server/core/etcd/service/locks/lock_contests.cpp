/// Follows the keys of each lock and election for which calls of this server wait.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lock_requests.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/core/etcd/kv/state/reading.hpp"
#include "server/core/etcd/service/locks/lock_service.hpp"
#include "server/core/rows/steps.hpp"

#include <algorithm>
#include <limits>

namespace conclave::etcd {

using kv::method;

/// May end the call.
void lock_service::join(client_call& call) {
    const auto [place, is_new] = contests_.try_emplace(call.name);
    contest& joined = place->second;
    if (is_new) {
        read(place, method::range, kv::contenders_range(call.name));
    }
    joined.calls.insert(call.id);
    if (call.what == method::observe) {
        joined.observers.insert(call.id);
        show_leader(joined.queue, call);
    } else {
        joined.queue.add(call.id, call.as);
        decide(joined);
    }
}

/// The contest ends with its last call.
void lock_service::leave(const client_call& call) {
    const auto place = contests_.find(call.name);
    if (place == contests_.end() || place->second.calls.erase(call.id) == 0) {
        return;
    }
    contest& left = place->second;
    left.observers.erase(call.id);
    left.queue.remove(call.id, call.as);
    if (left.calls.empty()) {
        stop_reading(left);
        size_ -= left.queue.size();
        contests_.erase(place);
    }
}

/// May end the contest.
void lock_service::decide(contest& in) {
    for (const lock_queue::decision& each : in.queue.decide()) {
        client_call& call = calls_.at(each.call);
        switch (each.is) {
        case lock_queue::standing::waits:
            claims_.at(call.as.key).is_unused = true;
            break;
        case lock_queue::standing::holds:
            grant(call);
            break;
        case lock_queue::standing::lost:
            end(call, kv::error::session_expired);
            break;
        }
    }
}

// ---- reading the keys ----

void lock_service::read(contest_map::iterator which, method how, bytes request) {
    stop_reading(which->second);
    which->second.reader = call_inner(how, kv::server_caller, std::move(request));
    readers_.emplace(which->second.reader, which);
}

void lock_service::stop_reading(contest& of) {
    if (readers_.erase(of.reader) == 0) {
        return;
    }
    if (!inner_calls_.empty() && inner_calls_.back().id == of.reader) {
        inner_calls_.pop_back(); // a lock that was free needs no watch
    } else {
        inner_calls_.push_back({of.reader});
    }
}

void lock_service::on_read(contest_map::iterator which, const kv::call_output& what) {
    contest& of = which->second;
    kv::error failed = what.end.value_or(kv::error::none);
    if (what.end) {
        readers_.erase(of.reader);
    }
    const std::size_t size_before = of.queue.size();
    if (failed == kv::error::none) {
        failed = what.end ? on_listed(which, what.message) : on_watched(which, what.message);
    }
    size_ += of.queue.size() - size_before;
    // Other clients can add keys to a queue. It has room for that after calls are refused.
    if (of.queue.size() > size_before && size_ > 2 * size_max_) {
        failed = kv::error::too_many_requests;
    }
    if (failed == kv::error::none) {
        return decide(of);
    }
    for (const kv::call_id each : std::set{of.calls}) {
        end(calls_.at(each), failed);
    }
}

kv::error lock_service::on_listed(contest_map::iterator which, bytes_view answer) {
    // About 100,000 keys. They are sorted in one go, which must not delay other clients for long.
    constexpr std::size_t answer_size_max = std::size_t{8} << 20U;
    if (answer.size() > answer_size_max) {
        return kv::error::too_many_requests;
    }
    const auto listed = kv::decode<kv::range_response>(answer).value();
    const std::int64_t revision = listed.header.value().revision;
    which->second.queue.load(listed.kvs, revision);
    read(which, method::watch, kv::contenders_watch(which->first, revision + 1));
    show_leader(which->second);
    return kv::error::none;
}

kv::error lock_service::on_watched(contest_map::iterator which, bytes_view message) {
    const auto watched = kv::decode<kv::watch_response>(message).value();
    if (watched.compact_revision != 0) {
        read(which, method::range, kv::contenders_range(which->first));
    } else if (watched.canceled) {
        return kv::error::too_many_requests;
    }
    lock_queue& queue = which->second.queue;
    const auto is_holder = [&queue](const kv::event& changed) {
        return queue.holder() != nullptr && queue.holder()->key == changed.kv.value().key;
    };
    for (const kv::event& each : watched.events) {
        const bool was_holder = is_holder(each);
        queue.apply(each);
        if (was_holder || is_holder(each)) {
            show_leader(which->second);
        }
    }
    return kv::error::none;
}

// ---- observers ----

void lock_service::show_leader(const contest& in) {
    for (const kv::call_id each : in.observers) {
        show_leader(in.queue, calls_.at(each));
    }
}

/// An observer that reads slowly misses leaders and values, but never the newest one.
void lock_service::show_leader(const lock_queue& of, client_call& observer) {
    constexpr std::size_t unsent_size_max = std::size_t{64} << 10U;
    if (of.holder() == nullptr || observer.unsent_size > unsent_size_max || observer.is_due) {
        return;
    }
    if (shown_size_ >= shown_size_max) {
        observer.is_due = true;
        return due_observers_.push_back(observer.id);
    }
    const std::int64_t revision =
        std::max({of.revision(), observer.begun_revision, keys_.compacted()});
    const bytes request =
        kv::encode(kv::range_request{.key = of.holder()->key, .revision = revision});
    kv::reading one_key{keys_, method::range, request, host_.header()};
    std::size_t steps = std::numeric_limits<std::size_t>::max();
    static_cast<void>(one_key.work(steps)); // the steps suffice
    const bytes answer = one_key.take_answer();
    shown_size_ += std::max(answer.size(), rows::bytes_per_step);
    const auto found = kv::decode<kv::range_response>(answer).value();
    // If the key is gone at that revision, the event that names the next leader is still to come.
    if (found.kvs.empty() || found.kvs.front().create_revision != of.holder()->create_revision) {
        return;
    }
    const kv::key_value& leader = found.kvs.front();
    if (std::exchange(observer.shown_revision, leader.mod_revision) != leader.mod_revision) {
        bytes message = kv::encode(kv::leader_response{found.header, leader});
        observer.unsent_size += message.size();
        // All observers of an election get the same bytes, one after the other.
        std::shared_ptr<const bytes> shared = last_shown_.lock();
        if (shared == nullptr || *shared != message) {
            last_shown_ = shared = std::make_shared<const bytes>(std::move(message));
        }
        output_.push_back({observer.id, {}, std::move(shared), std::nullopt});
    }
}

void lock_service::work() {
    for (shown_size_ = 0; has_work() && shown_size_ < shown_size_max; due_observers_.pop_front()) {
        const auto found = calls_.find(due_observers_.front());
        if (found != calls_.end() && std::exchange(found->second.is_due, false)) {
            show_leader(contests_.at(found->second.name).queue, found->second);
        }
    }
    shown_size_ = 0; // the observers of other elections need not wait
}

void lock_service::on_sent(kv::call_id of, std::size_t size) {
    const auto found = calls_.find(of);
    if (found != calls_.end() && found->second.what == method::observe) {
        client_call& observer = found->second;
        observer.unsent_size -= std::min(size, observer.unsent_size);
        show_leader(contests_.at(observer.name).queue, observer);
    }
}

} // namespace conclave::etcd
