/// The leader makes transactions of the writes of ZooKeeper clients (zab 4.5).
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/service.hpp"

#include <conclave/log_line.hpp>

#include <utility>

namespace conclave::zookeeper {

namespace {

/// The first version of the protocol between servers whose releases read the record of a session
/// with ZooKeeper's password.
constexpr std::uint16_t peer_version_of_way_back = 4;

} // namespace

bool service::takes(const replica::forwarded_request& request) const {
    return request.type < entries::first_order_type;
}

bool service::prepare(const replica::write_request& asked) {
    if (now_.monotonic >= reap_due_ && host_.may_propose()) {
        reap_if_due(); // under a flood of long writes, a tick may never fall between two
    }
    if (!changes_members(asked.request)) {
        std::size_t& steps = turns_.preparing_steps();
        const std::size_t granted = steps;
        std::optional<prepared_write> prepared = prepare_transaction(asked);
        rows::spend(steps, preparation_.take_extra_steps());
        if (profile_.count(1 + granted - steps)) {
            const bytes_view path = path_of_request(type_of(asked.request), asked.body);
            sample_write(asked.from.server, asked.own, asked.request.session, path);
        }
        if (!prepared) {
            return false;
        }
        propose(asked, *std::move(prepared));
        return true;
    }
    if (result<zab::membership> next = check_reconfig(asked)) {
        host_.propose_members(asked, *std::move(next));
    } else {
        propose(asked, {failure{next.error(), {}}, {}});
    }
    return true;
}

/// Decides about a write of any server: validates it and prepares its transaction.
/// @return nothing if the steps of this batch did not suffice
std::optional<prepared_write> service::prepare_transaction(const replica::write_request& asked) {
    const replica::forwarded_request& request = asked.request;
    const opcode type = type_of(request);
    if (type == opcode::create_session) {
        std::int32_t timeout_ms = 0;
        jute::reader{asked.body}(timeout_ms);
        if (sessions_.find(request.session) != nullptr ||
            !directory_.begin_opening(request.session, {asked.from.server, request.connection})) {
            return prepared_write{failure{errc::session_expired, {}}, {}};
        }
        return prepared_write{open_session{request.session, timeout_ms, may_keep_way_back()}, {}};
    }
    const bool is_forced = asked.own != nullptr && notes_of(*asked.own).forced_as;
    if (const errc objection = preparing_ || is_forced ? errc::ok : check_session(asked);
        objection != errc::ok) {
        return prepared_write{failure{objection, {}}, {}};
    }
    const write_rules rules{
        server_.reconfig_enabled,
        settings_.limits.transaction_size_max,
        settings_.limits.named_ephemerals_size_max};
    const tree::requester by{request.session, request.who};
    if (type == opcode::close_session) {
        sessions_.mark_closing(request.session);
    } else if (type != opcode::multi) {
        return prepare_write(preparation_, type, asked.body, by, rules);
    }
    // A session that is resumed meanwhile does not wait for this write, which has no zxid yet.
    if (preparing_ && type == opcode::multi &&
        !directory_.is_at(request.session, {asked.from.server, request.connection})) {
        preparing_->refuse(errc::session_moved);
    }
    std::optional<prepared_write> prepared =
        (preparing_ ? *preparing_ : preparing_.emplace())
            .work(preparation_, type, asked.body, by, rules, turns_.preparing_steps());
    if (prepared) {
        preparing_.reset();
    }
    return prepared;
}

void service::cancel_preparation() {
    preparing_.reset();
    preparation_.discard();
}

void service::propose(const replica::write_request& asked, prepared_write prepared) {
    transaction made{asked.request.session, std::move(prepared.what)};
    if (asked.own != nullptr) {
        made.session = notes_of(*asked.own).forced_as.value_or(made.session);
    }
    preparation_.accept(host_.propose(asked, encode(made)));
    if (asked.own != nullptr) {
        notes_of(*asked.own).what = std::move(made);
        notes_of(*asked.own).operations = std::move(prepared.operations);
    }
}

/// Release 0.1.0 cannot read the record of a session with ZooKeeper's password. So the first one
/// needs all members to be upgraded, and follows the `upgrade_mark`.
bool service::may_keep_way_back() {
    if (!settings_.keeps_way_back) {
        return false;
    }
    const bool is_marked = upgrade_mark_.is_set();
    // No earlier release takes part in a takeover, so its absent members need not be awaited.
    const bool awaits_all = !is_marked && !server_.bootstraps_at_once;
    for (const server_id each : host_.members().servers()) {
        if (awaits_all ? !host_.has_version(each, peer_version_of_way_back)
                       : host_.lacks_version(each, peer_version_of_way_back)) {
            complain(
                "session opened without a way back to ZooKeeper member={} "
                "reason=\"takeover.wayBack "
                "needs all members to be connected and to run a version that knows it\"",
                each.value
            );
            return false;
        }
    }
    if (!is_marked) {
        log(log_level::info, "takeover.wayBack in use: release 0.1.0 cannot join any more");
        upgrade_mark_.propose();
    }
    return true;
}

errc service::check_session(const replica::write_request& asked) {
    const replica::forwarded_request& request = asked.request;
    // Its client may know that it is open before this server's own disk has it.
    const session::session_state* session = sessions_.find(request.session);
    const bool lives =
        session != nullptr ? !session->closing : directory_.is_opening(request.session);
    if (!lives) {
        return errc::session_expired;
    }
    // A client that has moved may still end its session where it was (zookeeper-protocol 2.4).
    const session_place here{asked.from.server, request.connection};
    if (directory_.is_at(request.session, here)) {
        directory_.note_write(request.session);
        return errc::ok;
    }
    return type_of(request) == opcode::close_session ? errc::ok : errc::session_moved;
}

} // namespace conclave::zookeeper
