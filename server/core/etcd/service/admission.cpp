/// Every call of an etcd client passes here: finds its user, and refuses it if rights are missing.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/rights.hpp"
#include "server/core/etcd/service/key_calls.hpp"
#include "server/core/etcd/service/member_change.hpp"

#include <algorithm>

namespace conclave::etcd {

using kv::method;

namespace {

/// For all other calls, etcd looks for the role root, and reports a user that does not exist.
bool depends_on_keys(method what) {
    return kv::is_lock_call(what) || what == method::observe || what == method::range_stream ||
           what == method::watch || what == method::lease_revoke ||
           what == method::lease_keep_alive || what == method::lease_time_to_live;
}

} // namespace

/// `is_current`: the call has waited for a barrier.
///
/// Another member may have answered a login or a change of rights that this one has not applied
/// yet. So a call is refused only after a barrier, unless there is no leader to confirm one.
void key_calls::admit(const kv::call& what, bool is_current, time_point now) {
    kv::call identified = what;
    identified.user = caller_of(what);
    const bool is_too_early = settings_.requires_login && !keys_.access().is_enabled() &&
                              identified.user != kv::server_caller;
    const kv::error refused = is_too_early ? kv::error::timeout : objection_to(identified);
    const bool is_doubtful =
        refused != kv::error::none || identified.user == kv::caller_with_invalid_token;
    const bool is_linearizable = kv::reads_access(what.what) || what.what == method::observe ||
                                 (what.what == method::range_stream &&
                                  !kv::examine(method::range, what.request).is_serializable);
    if (!is_current &&
        (is_linearizable || awaits_first_data(what) ||
         ((is_doubtful || maintenance_.prefers_barrier(what)) && host_.place().is_serving()))) {
        return held_.add(what);
    }
    // A stream of watches stays open, and refuses each watch by itself.
    if (refused != kv::error::none && (what.what != method::watch || is_too_early)) {
        return end(what.id, refused);
    }
    if (turns_.budgets().empty() || !try_delay(identified, now)) {
        dispatch(identified, now);
    }
}

/// A new member would say that no key exists, start a watch in the past, or send an empty snapshot.
/// Status and its health checks must still answer. A closed store without a leader may have missed
/// a revocation, so it shows nothing either.
bool key_calls::awaits_first_data(const kv::call& what) const {
    const bool shows_state = what.what == method::range || what.what == method::range_stream ||
                             what.what == method::txn || what.what == method::watch ||
                             maintenance_.prefers_barrier(what);
    const replica::ensemble_place place = host_.place();
    return shows_state && (place.is_new || (settings_.requires_login && !place.is_serving())) &&
           what.user != kv::server_caller;
}

void key_calls::admit_held(time_point now) {
    for (const held_calls::held_call& each : held_.take_ready()) {
        admit(each.call.view(), true, now);
        for (const bytes& message : each.messages) {
            receive(each.call.id, message, now);
        }
    }
}

/// Valid until the next call of this.
bytes_view key_calls::caller_of(const kv::call& what) {
    if (what.token.empty()) {
        return what.user;
    }
    const std::optional<secret> key = host_.password_key();
    if (!key) {
        return kv::caller_with_invalid_token;
    }
    const login_tokens::owner found = tokens_.use(*key, what.token, host_.time_of_input().wall_ms);
    // etcd 3.5 needs no token for these, so clients that move to another member do not renew it.
    const bool may_be_expired =
        what.what == method::lease_keep_alive || what.what == method::member_list;
    return found.is_expired && !may_be_expired ? kv::caller_with_invalid_token : found.caller;
}

bytes key_calls::user_of(const kv::call& what) const {
    if (what.token.empty()) {
        return bytes{kv::user_name(what.user)};
    }
    const std::optional<secret> key = host_.password_key();
    return key ? tokens_.name_in(*key, what.token) : bytes{};
}

/// The keys of a lease stay protected, as in every maintained release of etcd.
bool key_calls::is_unchecked(const kv::call& what) const {
    // etcd allows this grant, but every release would refuse an order in the name of that caller.
    if (what.what == method::lease_grant &&
        kv::is_certificate_without_user(keys_.access(), what.user)) {
        return true;
    }
    if (std::ranges::count(settings_.unchecked_calls, what.what) == 0) {
        return false;
    }
    const auto asked = what.what == method::lease_time_to_live
                           ? kv::decode<kv::lease_time_to_live_request>(what.request)
                           : std::nullopt;
    return !asked || !asked->keys;
}

kv::error key_calls::objection_to(const kv::call& what) const {
    if ((is_member_change(what.what) || what.what == method::move_leader) &&
        !host_.tenant().is_default()) {
        return kv::error::permission_denied;
    }
    if (is_unchecked(what)) {
        return kv::error::none;
    }
    switch (what.what) {
    case method::range:
    case method::put:
    case method::delete_range:
    case method::txn: // their keys are checked when they are carried out
        return kv::check_login(keys_.access(), what.user);
    case method::member_list:
        if (settings_.lists_members_without_login) {
            return kv::error::none;
        }
        [[fallthrough]];
    default:
        break;
    }
    const kv::error refused = keys_.check_rights(what.what, what.user, what.request);
    const bool lacks_user = refused == kv::error::permission_denied &&
                            !depends_on_keys(what.what) &&
                            kv::is_certificate_without_user(keys_.access(), what.user);
    return lacks_user ? kv::error::user_not_found : refused;
}

/// Streams that were opened without a check must not see what is written from now on. That matters
/// most on a member that catches up: it may have accepted them long after the change.
void key_calls::end_unchecked_streams() {
    for (const auto& [id, each] : std::map{streams_}) {
        if (each.user != kv::server_caller && each.what != method::lease_keep_alive) {
            end(id, kv::error::auth_was_enabled);
            close_stream(id);
        }
    }
}

} // namespace conclave::etcd
