#include "server/ports/admin/facts/call_observer.hpp"

#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/replica/containment.hpp"
#include "server/core/zookeeper/service/write_stages.hpp"

#include <conclave/text.hpp>

namespace conclave::admin {

namespace {

/// "/registry/pods/" of "/registry/pods/default/web-1". One folder says too little: many programs
/// have all keys in one.
bytes_view leading_folders(bytes_view key) {
    const std::size_t first = key.find('/', 1);
    const bytes_view start =
        first == bytes_view::npos
            ? key
            : key.substr(0, std::min(key.find('/', first + 1), key.size()) + 1);
    return start.substr(0, start.rfind('/') + 1);
}

bytes_view ip_in(bytes_view address) {
    const bytes_view host = address.substr(0, address.rfind(':'));
    return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

bool renews_lease(kv::method what) {
    return what == kv::method::lease_grant || what == kv::method::lease_keep_alive;
}

bool awaits_lock(kv::method what) {
    return what == kv::method::lock || what == kv::method::campaign;
}

bool is_denial(kv::error end) {
    return end == kv::error::permission_denied || end == kv::error::auth_failed;
}

bool leaves_outcome_open(std::optional<kv::error> end) {
    return !end || *end == kv::error::applied_without_answer ||
           (kv::status_of(*end).code == kv::grpc_code::unavailable &&
            *end != kv::error::no_leader && *end != kv::error::try_another_member);
}

} // namespace

void call_observer::on_calls(std::span<const kv::call> calls, replica::instant now) {
    for (const kv::call& each : calls) {
        if (each.user != kv::server_caller) { // not a health check
            begin(each, now.monotonic);
        }
    }
}

void call_observer::begin(const kv::call& what, replica::time_point now) {
    constexpr std::size_t text_size_max = 256;
    const kv::call_summary summary = kv::summarize(what.what, what.request);
    call_totals::of_method& counted = totals_.methods.at(static_cast<std::size_t>(what.what));
    ++counted.count;
    counted.size += static_cast<std::int64_t>(what.request.size());
    lock_waiter_count_ += awaits_lock(what.what) ? 1 : 0;
    hosts_.add_named(ip_in(what.peer), summary.is_change, what.request.size());
    if (!summary.key.empty()) {
        prefixes_.add_named(leading_folders(summary.key), summary.is_change, what.request.size());
    }

    open_call& added = add_entry(what.id);
    added.what = what.what;
    added.is_change = summary.is_change;
    added.begun = now;
    added.key = summary.key.substr(0, text_size_max);
    added.client.address = what.peer;
    added.client.user.clear();
    if (audit_ && kv::is_audited(what.what, summary)) {
        added.audited_request = what.request;
    }
    if (added.audited_request || renews_lease(what.what) || what.what == kv::method::watch) {
        added.client.user = user_of_(what).substr(0, text_size_max);
    }
    if (what.what == kv::method::watch) {
        watch_streams_.emplace(what.id, added.client);
    }
}

call_observer::open_call& call_observer::add_entry(kv::call_id id) {
    if (spare_.empty()) {
        return open_[id];
    }
    call_table::node_type reused = std::move(spare_.back());
    spare_.pop_back();
    reused.key() = id;
    return open_.insert(std::move(reused)).position->second;
}

void call_observer::on_outputs(std::span<const kv::call_output> outputs, replica::instant now) {
    for (const kv::call_output& each : outputs) {
        const bool is_event = each.shared != nullptr && !each.end;
        const auto found = is_event ? open_.end() : open_.find(each.to);
        if (found == open_.end()) {
            continue;
        }
        if (renews_lease(found->second.what) && !each.message.empty()) {
            note_lease(kv::lease_in_answer(each.message), found->second.client);
        }
        if (each.end) {
            finish(found, each, now);
        }
    }
}

void call_observer::on_gone(kv::call_id gone, replica::instant now) {
    if (const auto found = open_.find(gone); found != open_.end()) {
        finish(found, {}, now);
    }
}

void call_observer::finish(
    call_table::iterator which, const kv::call_output& last, replica::instant now
) {
    constexpr std::size_t spare_count_max = 1024;
    call_table::node_type entry = open_.extract(which);
    open_call& ended = entry.mapped();
    lock_waiter_count_ -= awaits_lock(ended.what) ? 1 : 0;
    measure(ended, last.end, now);
    if (ended.audited_request) {
        // The call is over, so there is nothing to end. The log shows that its line is missing.
        static_cast<void>(contain("auditing a call", [&] { audit(ended, last); }));
        ended.audited_request.reset();
    }
    if (ended.what == kv::method::watch) {
        watch_streams_.erase(entry.key());
    }
    if (spare_.size() < spare_count_max) {
        spare_.push_back(std::move(entry));
    }
}

void call_observer::measure(
    const open_call& which, std::optional<kv::error> end, replica::instant now
) {
    const bool is_open_ended = kv::is_open_ended(which.what);
    if (end ? *end != kv::error::none : !is_open_ended) {
        ++totals_.methods.at(static_cast<std::size_t>(which.what)).failed_count;
        totals_.denied_count += end && is_denial(*end) ? 1 : 0;
    }
    if (is_open_ended) {
        return;
    }
    const auto took = replica::between(which.begun, now.monotonic);
    if (which.what != kv::method::authenticate) { // slow on purpose
        (which.is_change ? totals_.writes : totals_.reads).add(took);
    }
    if (took >= slow_threshold_) {
        ++totals_.slow_count;
        slow_log_.line(
            rate_limited_log::time_point{now.monotonic},
            log_level::warning,
            "slow request stats method={} key={} peer={} total_ms={:.1f}{}",
            kv::describe(which.what).name(),
            text::printable(which.key),
            which.client.address,
            std::chrono::duration<double, std::milli>(took).count(),
            tenant_.empty() ? "" : " tenant=" + tenant_
        );
        slow_.push_back({now.wall_ms, which.what, which.key, which.client.address, took, end});
        if (slow_.size() > slow_kept) {
            slow_.pop_front();
        }
    }
}

void call_observer::audit(const open_call& which, const kv::call_output& last) const {
    replica::audit_event event;
    event.who = {{"ip", bytes{ip_in(which.client.address)}}, {"etcd", which.client.user}};
    event.tenant = tenant_;
    event.succeeded = last.end == kv::error::none;
    event.is_outcome_known = !leaves_outcome_open(last.end);
    const auto answer = event.succeeded ? std::optional<bytes_view>{last.message} : std::nullopt;
    std::vector<replica::audit_event> events;
    for (kv::audited_action& each :
         kv::audited_actions(which.what, *which.audited_request, answer)) {
        event.operation = kv::describe(each.what).name();
        event.target = std::move(each.target);
        events.push_back(event);
    }
    audit_(std::move(events));
}

/// A lease that is displaced while it lives returns with its next renewal.
void call_observer::note_lease(kv::lease_id lease, const etcd_client& of) {
    if (lease_clients_.insert_or_assign(lease, of).second) {
        lease_order_.push_back(lease);
    }
    if (lease_order_.size() > lease_clients_kept) {
        lease_clients_.erase(lease_order_.front());
        lease_order_.pop_front();
    }
}

const etcd_client* call_observer::client_of(kv::lease_id lease) const {
    const auto found = lease_clients_.find(lease);
    return found == lease_clients_.end() ? nullptr : &found->second;
}

void call_observer::reset() {
    totals_ = {};
    prefixes_ = {};
    hosts_ = {};
}

} // namespace conclave::admin
