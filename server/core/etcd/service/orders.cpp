/// Writes of etcd clients: from the call to the answer.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/etcd/service/order_request.hpp"
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "conclave/assert.hpp"
#include "conclave/log_line.hpp"

namespace conclave::replica {

using kv::method;

namespace {

/// The error of an order that the leader has refused.
kv::error error_of(errc refused) {
    switch (refused) {
    case errc::quota_exceeded:
        return kv::error::no_space;
    case errc::unimplemented:
        return kv::error::not_capable;
    // The others are of `check_member_change`.
    case errc::reconfig_disabled:
        return kv::error::reconfig_disabled;
    case errc::reconfig_in_progress:
    case errc::bad_version:
        return kv::error::unhealthy;
    case errc::bad_arguments:
        return kv::error::bad_membership;
    case errc::connection_loss:
        return kv::error::learner_not_ready;
    case errc::new_config_no_quorum:
        return kv::error::not_enough_started;
    default:
        return kv::error::corrupt;
    }
}

/// The order is a compaction whose client waits for the space.
bool is_physical(const kv::order& what) {
    if (what.what != method::compact) {
        return false;
    }
    const auto asked = kv::decode<kv::compaction_request>(what.request);
    return asked && asked->physical;
}

} // namespace

// ---- to the leader ----

void replica::submit_order(kv::call_id from, method what, bytes_view user, bytes_view request) {
    if (refuses_order(what, request)) {
        return calls_.end(from, kv::error::no_space);
    }
    if (is_following() && lacks_version(core_->leader(), peer_version_of(what))) {
        return calls_.end(from, kv::error::not_capable);
    }
    const bool had_unsent = writes_.has_unsent();
    own_write& added = writes_.add();
    added.sequence = writes_.draw_sequence();
    added.call = from;
    added.arrived = now_.monotonic;
    added.submitted = now_.monotonic;
    added.request.sequence = added.sequence;
    added.request.type = type_of(what);
    if (!user.empty()) {
        added.request.who.emplace_back().id = user;
    }
    pass_on(added, request, had_unsent);
}

void replica::abandon_order(kv::call_id of) {
    writes_.abandon(of);
}

/// Ends the writes that the version of the new leader does not know.
void replica::refuse_orders() {
    writes_.forget_if([&](const own_write& each) {
        const bool goes =
            is_order(each.request.type) &&
            lacks_version(core_->leader(), peer_version_of(method_of(each.request.type)));
        if (goes) {
            calls_.end(each.call, kv::error::not_capable);
        }
        return goes;
    });
}

// ---- the leader ----

/// Nothing but the order goes into the log, unless it cannot be carried out at this time.
prepared_write replica::prepare_order(const forwarded_request& request, bytes_view body) {
    const method what = method_of(request.type);
    // An order about alarms may need all members. This entry changes no replicated row.
    if (what == method::set_alarm && calls_.disarms_quota_alarm(body)) {
        return {failure{errc::ok, {}}, {}};
    }
    const bool begins_access =
        kv::rules_of(what) >= kv::rules_of_access && !state_.keys().access().has_begun();
    if ((begins_access && !do_all_members_know(what)) ||
        (!state_.keys().is_active() && !begin_keys())) {
        return {failure{errc::unimplemented, {}}, {}};
    }
    switch (quota_.admit({what, body, core_->last().at}, orders_finished_up_to())) {
    case key_quota::admission::exceeds_quota:
        return {failure{errc::quota_exceeded, {}}, {}};
    case key_quota::admission::meets_alarm:
        return {failure{errc::quota_exceeded, {errc::ok}}, {}};
    case key_quota::admission::admitted:
        break;
    }
    if (what == method::lease_revoke) {
        const auto asked = kv::decode<kv::lease_request>(body);
        calls_.mark_closing(kv::lease_id{asked ? asked->id : 0});
    }
    return {kv::order{kv::rules_of(what), what, caller_in(request), body}, {}};
}

bool replica::do_all_members_know(method what) {
    for (const server_id each : core_->members().servers()) {
        if (!has_version(each, peer_version_of(what))) {
            complain(
                "write of an etcd client refused member={} reason=\"the first {} needs all members "
                "to be connected and to run a version with {}\"",
                each.value,
                what == method::begin ? "write" : "change of users, roles or alarms",
                what == method::begin ? "the etcd API" : "these"
            );
            return false;
        }
    }
    return true;
}

/// The first write of an etcd client is a step that versions without this API cannot follow. So the
/// leader takes it only if all members are connected and know the API.
bool replica::begin_keys() {
    if (keys_begun_in_ == core_->current_epoch()) {
        return true;
    }
    if (!do_all_members_know(method::begin)) {
        return false;
    }
    log(log_level::info, "etcd API in use: earlier versions cannot join this ensemble any more");
    propose_beginning_of_keys();
    return true;
}

void replica::propose_beginning_of_keys() {
    keys_begun_in_ = core_->current_epoch();
    propose_order(method::begin, {});
}

/// An order of the server itself. No call waits for it, so it needs no place among the own writes.
void replica::propose_order(method what, bytes_view request) {
    const kv::order own{kv::rules_of(what), what, kv::server_caller, request};
    bytes body = encode(transaction{{}, own});
    forwarded_.on_proposed(body.size());
    note_proposal(body.size());
    static_cast<void>(
        core_->propose({settings_.self, settings_.boot, 0}, now_.wall_ms, std::move(body))
    );
}

// ---- committed ----

void replica::apply_order(const zab::entry& committed, const kv::order& what, kv::call_id from) {
    // The leader revokes expired leases by orders of its own, which have no number.
    if (core_ != nullptr && what.what == method::lease_revoke && committed.from.sequence == 0) {
        note_lease_expiry(what.request);
    }
    quota_.on_order(what);
    // At the start no client waits.
    std::size_t steps =
        core_ == nullptr ? std::numeric_limits<std::size_t>::max() : settings_.limits.steps_at_once;
    const bool wants_answer = from != kv::call_id{};
    unfinished_order order{committed.at, from, what.what, is_physical(what)};
    if (core_ != nullptr && what.rules >= kv::rules_of_access &&
        !state_.keys().access().has_begun()) {
        log(log_level::info,
            "etcd users or alarms in use: versions without them cannot join any more");
        checkpoints_.request(); // so that an earlier version refuses the data with a clear message
    }
    if (auto result = state_.apply(committed, what, wants_answer, steps)) {
        finish_order(order, *std::move(result));
    } else {
        unfinished_orders_.push_back(order);
    }
}

/// Takes more steps if orders arrive faster than they are finished.
void replica::continue_orders() {
    constexpr std::size_t size_per_step = 1024;
    std::size_t steps =
        settings_.limits.steps_at_once + state_.keys().unfinished_size() / size_per_step;
    while (!unfinished_orders_.empty() && steps > 0) {
        auto finished = state_.work_on_orders(steps);
        if (!finished) {
            return;
        }
        const unfinished_order order = unfinished_orders_.front();
        CONCLAVE_ASSERT(order.at == finished->at);
        unfinished_orders_.pop_front();
        finish_order(order, std::move(finished->result));
        note_late_digests();
        calls_.on_applied(now_.monotonic);
    }
}

zxid replica::orders_finished_up_to() const {
    return unfinished_orders_.empty() ? last_applied()
                                      : zxid{unfinished_orders_.front().at.value - 1};
}

void replica::finish_order(const unfinished_order& which, kv::outcome result) {
    if (core_ == nullptr) {
        return calls_.on_replayed_order(result, now_.monotonic);
    }
    if (which.what == method::begin) {
        checkpoints_.request(); // so that an earlier version refuses the data with a clear message
    }
    calls_.on_finished_order(
        {which.from, which.what, which.is_physical, std::move(result)}, now_.monotonic
    );
}

/// The entry answers a call of this server.
void replica::complete_order(const own_write& request, const zab::entry& committed) {
    const transaction decided = decode_or_stop(committed);
    if (const auto* order = std::get_if<kv::order>(&decided.what)) {
        return apply_order(committed, *order, request.call);
    }
    static_cast<void>(carry_out(committed, decided));
    const auto* const refused = std::get_if<failure>(&decided.what);
    if (refused != nullptr && refused->error == errc::ok) {
        return calls_.answer_disarming(request.call);
    }
    calls_.end(request.call, error_of(refused == nullptr ? errc::ok : refused->error));
}

/// Entries of etcd clients have no session, unlike those about the quotas of znodes.
void replica::follow_quota(const transaction& what) {
    const auto* const refused = std::get_if<failure>(&what.what);
    if (refused == nullptr || what.session != session_id{}) {
        return;
    }
    if (refused->error == errc::quota_exceeded && refused->operations.empty()) {
        quota_.on_refusal();
    } else if (refused->error == errc::ok) {
        quota_.on_disarmed();
    }
}

} // namespace conclave::replica
