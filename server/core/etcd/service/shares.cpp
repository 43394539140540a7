/// Decides whether a call may begin: by the turn of its connection, and by the budget of its keys.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/core/etcd/service/key_calls.hpp"
#include "server/core/etcd/service/service.hpp"

namespace conclave::etcd {

/// A write that will be redirected does not wait for room, which may never come.
bool key_calls::wants(const kv::call& what) const {
    return kv::is_stream(what.what) || may_begin(what) ||
           (kv::is_write(what.what) && what.user != kv::server_caller && is_unavailable() &&
            what.redirects >= least_redirected() &&
            schedule_.allowance(turns_.account_of(what.id.connection).calls) != 0 &&
            needs_quorum(what));
}

/// While all waiting calls take too much memory, a connection with a few small ones still has room.
bool key_calls::has_room(const call_turns::account& by) const {
    constexpr std::size_t small_size_max = std::size_t{32} << 10U;
    return by.waiting_size <
           (turns_.waiting_size() < server_.flow.uncommitted_size_max
                ? settings_.waiting_size_per_connection_max
                : std::min(small_size_max, settings_.waiting_size_per_connection_max));
}

bool key_calls::may_begin(const kv::call& what) const {
    const call_turns::account& by = turns_.account_of(what.id.connection);
    if (schedule_.allowance(by.calls) == 0 || !has_room(by)) {
        return false;
    }
    return kv::only_reads(what.what) || what.what == kv::method::move_leader ||
           (keys_.unfinished_size() < settings_.unfinished_size_max &&
            host_.takes_write(owner_, by.calls, what.request.size()));
}

/// The messages of a stream that is held for a barrier are kept with it.
bool key_calls::wants_message(kv::call_id from) const {
    return turns_.wants_message(from.connection) && (held_.size() == 0 || streams_.contains(from) ||
                                                     has_room(turns_.account_of(from.connection)));
}

// ---- budgets ----

void key_calls::set_budget(bytes_view prefix, const replica::budget_limits& limits) {
    replica::prefix_budgets& budgets = turns_.budgets();
    if (budgets.set(prefix, limits)) {
        const kv::watch_streams::counter count = [&budgets](bytes_view key, int change) {
            budgets.count_watch(key, change);
        };
        watches_.count_with(budgets.counts_watches() ? count : nullptr);
    }
    delayed_.look_again(host_.time_of_input().monotonic);
}

/// Health checks are the server's own calls.
bool key_calls::try_delay(const kv::call& what, time_point now) {
    const auto is_allowed = [this](const kv::call& each) {
        return is_unchecked(each) ||
               keys_.check_rights(each.what, each.user, each.request) == kv::error::none;
    };
    using admission = delayed_calls::admission;
    const admission made =
        what.user == kv::server_caller ? admission::passes : delayed_.admit(what, now, is_allowed);
    if (made == admission::waits) {
        output_.push_back({what.id, {}, nullptr, std::nullopt, kv::delay_news::begins});
    } else if (made == admission::has_no_room) {
        end(what.id, kv::error::too_many_requests);
    }
    return made != admission::passes;
}

/// Rights and the leader may be gone since the call was admitted.
void key_calls::release_delayed(time_point now) {
    const auto can_begin = [this](const kv::call& each) {
        return may_begin(each);
    };
    delayed_.release(now, can_begin, [&](const kv::call& each) {
        const bool lacks_leader = each.needs_leader && !host_.place().is_serving();
        if (const kv::error refused = lacks_leader ? kv::error::no_leader : objection_to(each);
            refused != kv::error::none) {
            end(each.id, refused);
        } else {
            output_.push_back({each.id, {}, nullptr, std::nullopt, kv::delay_news::ends});
            dispatch(each, now);
        }
        turns_.spend_on_call(each);
    });
}

bool key_calls::exceeds_watch_limit(kv::call_id from, bytes_view message, time_point now) {
    if (!turns_.budgets().limits_watches() || is_inner(from)) {
        return false;
    }
    const auto asked = kv::decode<kv::watch_request>(message);
    const auto* created = asked ? std::get_if<kv::watch_create_request>(&asked->request) : nullptr;
    return created != nullptr && !turns_.budgets().admits_watch(created->key, now);
}

} // namespace conclave::etcd
