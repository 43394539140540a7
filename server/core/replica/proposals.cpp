/// From a request to a proposal: writes on their way to the leader, and what the leader makes of
/// them (zab 4.5).
#include "server/core/etcd/service/order_request.hpp"
#include "server/core/replica/replica.hpp"

#include <algorithm>
#include <utility>

namespace conclave::replica {

/// Hands what waits to the leader, in order: itself, or in messages.
void replica::send_unsent() {
    if (is_leading()) {
        while (writes_.has_unsent()) {
            own_write& next = writes_.next_unsent();
            if (!can_take(next.request)) {
                return;
            }
            propose_request(next, next.request.body);
            writes_.mark_sent();
        }
        return;
    }
    while (is_following() && writes_.has_unsent() && may_forward_more()) {
        send(
            core_->leader(),
            writes_.take_message(
                core_->current_epoch(), settings_.boot, settings_.limits.forward_size_max
            )
        );
    }
}

/// Limits what waits in the link to the leader: a link with too much output is closed, and
/// everything would be sent again.
bool replica::may_forward_more() const {
    const std::size_t window = 16 * settings_.limits.forward_size_max;
    return writes_.size() < window || writes_.sent_size() < window;
}

/// Release 0.1.0 cannot read the record of a session with ZooKeeper's password. So the first one
/// needs all members to be upgraded, and follows the order that begins the keys of etcd clients.
/// That order raises the versions of the data and of the protocol, which makes the earlier release
/// refuse the data and the ensemble with a clear message.
bool replica::may_keep_way_back() {
    if (!settings_.keeps_way_back) {
        return false;
    }
    const bool has_begun_keys =
        state_.keys().is_active() || keys_begun_in_ == core_->current_epoch();
    // No earlier release takes part in a takeover, so its absent members need not be awaited.
    const bool awaits_all = !has_begun_keys && !settings_.bootstraps_at_once;
    for (const server_id each : core_->members().servers()) {
        if (awaits_all ? !has_version(each, peer_version_of_way_back)
                       : lacks_version(each, peer_version_of_way_back)) {
            complain(
                "session opened without a way back to ZooKeeper member={} "
                "reason=\"takeover.wayBack "
                "needs all members to be connected and to run a version that knows it\"",
                each.value
            );
            return false;
        }
    }
    if (!has_begun_keys) {
        log(log_level::info, "takeover.wayBack in use: release 0.1.0 cannot join any more");
        propose_beginning_of_keys();
    }
    return true;
}

errc replica::check_session(server_id asker, const forwarded_request& request) {
    // Its client may know that it is open before this server's own disk has it.
    const session::session_state* session = sessions_.find(request.session);
    const bool lives =
        session != nullptr ? !session->closing : directory_.is_opening(request.session);
    if (!lives) {
        return errc::session_expired;
    }
    // A client that has moved may still end its session where it was (zookeeper-protocol 2.4).
    const session_place here{asker, request.connection};
    if (directory_.is_at(request.session, here)) {
        directory_.note_write(request.session);
        return errc::ok;
    }
    return request.type == opcode::close_session ? errc::ok : errc::session_moved;
}

write_rules replica::rules() const {
    return {
        settings_.reconfig_enabled,
        settings_.limits.transaction_size_max,
        settings_.limits.named_ephemerals_size_max};
}

/// Decides about a write of any server: validates it and prepares its transaction.
prepared_write
replica::prepare_transaction(server_id asker, const forwarded_request& request, bytes_view body) {
    preparation_.begin(false);
    if (request.type == opcode::create_session) {
        std::int32_t timeout_ms = 0;
        jute::reader{body}(timeout_ms);
        if (sessions_.find(request.session) != nullptr ||
            !directory_.begin_opening(request.session, {asker, request.connection})) {
            return {failure{errc::session_expired, {}}, {}};
        }
        return {open_session{request.session, timeout_ms, may_keep_way_back()}, {}};
    }
    if (is_order(request.type)) {
        return prepare_order(request, body);
    }
    if (const errc objection = check_session(asker, request); objection != errc::ok) {
        return {failure{objection, {}}, {}};
    }
    preparation_.discard();
    prepared_write prepared =
        prepare_write(preparation_, request.type, body, {request.session, request.who}, rules());
    if (request.type == opcode::close_session) {
        sessions_.mark_closing(request.session);
    }
    return prepared;
}

/// @return nothing if it is proposed already, as a change of the membership.
std::optional<prepared_write> replica::prepare_request(
    server_id asker, std::uint64_t boot, const forwarded_request& request, bytes_view body
) {
    return changes_members(request) ? propose_reconfig(asker, boot, request, body)
                                    : prepare_transaction(asker, request, body);
}

/// Precondition: it may propose.
void replica::propose_request(own_write& which, bytes_view body) {
    const time_point begun = stopwatch_time();
    std::optional<prepared_write> prepared =
        prepare_request(settings_.self, settings_.boot, which.request, body);
    which.sent_in = core_->current_epoch();
    which.may_be_logged = true;
    which.is_prepared = prepared.has_value();
    if (!prepared) {
        return;
    }
    which.what = {which.request.session, std::move(prepared->what)};
    which.operations = std::move(prepared->operations);
    bytes encoded = encode(which.what);
    writes_.resize(which, encoded.size() + size_of(which.request.who));
    note_proposal(encoded.size());
    const zab::origin origin{settings_.self, settings_.boot, which.sequence};
    which.at = core_->propose(origin, now_.wall_ms, std::move(encoded));
    preparation_.accept(which.at);
    if (is_order(which.request.type
        )) { // it is a view of `body`, and is decoded from the log's entry
        which.what = {};
        which.is_prepared = false;
    }
    which.preparing = between(begun, stopwatch_time());
}

void replica::on_forward(server_id from, forward_message what) {
    if (core_->leader() != settings_.self || what.in != core_->current_epoch()) {
        return; // it asks again when it knows the leader
    }
    // A follower may serve before this server's own disk has the EpochStart.
    if (!core_->can_propose() || lacks_log_room() || forwarded_.has_held()) {
        return forwarded_.hold(from, std::move(what));
    }
    if (!forwarded_.continues(from, what)) {
        return;
    }
    for (auto next = what.requests.begin(); next != what.requests.end(); ++next) {
        const forwarded_request& request = *next;
        if (!forwarded_.is_new(from, request)) {
            continue; // sent again after a broken link
        }
        if (!can_take(request)) {
            what.requests.erase(what.requests.begin(), next);
            return forwarded_.hold(from, std::move(what));
        }
        forwarded_.note_received(from, request);
        std::optional<prepared_write> prepared =
            prepare_request(from, what.boot, request, request.body);
        if (!prepared) {
            continue;
        }
        bytes body = encode(transaction{request.session, std::move(prepared->what)});
        forwarded_.on_proposed(body.size());
        const zab::origin origin{from, what.boot, request.sequence};
        note_proposal(body.size());
        preparation_.accept(core_->propose(origin, now_.wall_ms, std::move(body)));
    }
}

/// Proposes a transaction that no client requested, such as a session expiry.
void replica::propose_unrequested(action what, session_id on_behalf_of) {
    own_write& added = writes_.add();
    writes_.mark_sent();
    added.sequence = writes_.draw_sequence();
    added.what = {on_behalf_of, std::move(what)};
    added.is_prepared = true;
    added.sent_in = core_->current_epoch();
    bytes body = encode(added.what);
    writes_.resize(added, body.size());
    const zab::origin origin{settings_.self, settings_.boot, added.sequence};
    note_proposal(body.size());
    added.at = core_->propose(origin, now_.wall_ms, std::move(body));
    preparation_.accept(added.at);
}

} // namespace conclave::replica
