/// Read-only mode: without a leader, clients that ask for it may read the last applied state
/// (zookeeper-protocol 2.5). Their sessions are this server's alone and end with the mode.
#include "server/core/zookeeper/service/reads.hpp"
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"
#include "server/core/zookeeper/service/writes.hpp"

#include <algorithm>

#include "conclave/log_line.hpp"

namespace conclave::zookeeper {

namespace {

constexpr std::chrono::milliseconds entry_delay_min{2000};

} // namespace

/// Enters read-only mode after some time without a leader. A server without history has no state to
/// show, and a quarantined one must not show its state.
void session_keeper::enter_read_only_if_due() {
    const replica::ensemble_place place = host_.place();
    const bool is_possible = settings_.read_only_enabled && history_.password_key().has_value() &&
                             !place.is_stopped && !place.is_new;
    if (!is_possible) {
        return leave_read_only();
    }
    if (is_read_only_ || !place.leaderless_since ||
        now_.monotonic - *place.leaderless_since < std::max(entry_delay_min, settings_.tick)) {
        return;
    }
    is_read_only_ = true;
    log(log_level::warning,
        "no leader: clients that ask for read-only mode are served zxid=0x{:x}",
        newest_zxid().value);
}

/// Closes the connections of clients, so that they look for a server that accepts writes; that may
/// be this one.
void session_keeper::leave_read_only() {
    if (!is_read_only_) {
        return;
    }
    is_read_only_ = false;
    log(log_level::info, "read-only mode ended sessions={}", local_sessions_.count());
    clients_.for_each([&](connection& each) {
        if (each.is_local) {
            clients_.close_after_output(each);
        }
    });
    local_sessions_ = session::session_table{{settings_.tick}};
}

void session_keeper::open_local_session(connection& from, std::int32_t timeout_ms) {
    const session_id opened = draw_session();
    local_sessions_.open(opened, std::chrono::milliseconds{timeout_ms}, now_.monotonic);
    from.timeout_ms = timeout_ms;
    from.is_local = true;
    establish(from, opened, zxid{});
}

/// Closes the connection of a client with a session of the ensemble, so that it tries another
/// server. The session may exist although it is not applied here, so it is not refused.
void session_keeper::resume_local_session(
    connection& from, const connect_request& request, std::int32_t timeout_ms
) {
    if (knows_password(request)) {
        return clients_.close_after_output(from);
    }
    if (local_sessions_.find(request.session) == nullptr || !knows_local_password(request)) {
        return refuse_session(from);
    }
    local_sessions_.renegotiate(
        request.session, std::chrono::milliseconds{timeout_ms}, now_.monotonic
    );
    from.timeout_ms = timeout_ms;
    from.is_local = true;
    replace_connection_of(request.session);
    establish(from, request.session, zxid{});
}

/// Answers a request that needs a leader.
void session_keeper::refuse_to_write(connection& from, const request_header& header, turn at) {
    const bool is_known = is_write(header.type) || header.type == opcode::sync;
    if (!is_known) {
        requests_.answer(from, header, at, {header.id, zxid{-1}, errc::unimplemented});
        return clients_.close_after_output(from);
    }
    if (header.type != opcode::close_session) {
        return requests_.answer(from, header, at, {header.id, newest_zxid(), errc::not_read_only});
    }
    local_sessions_.close(from.session);
    requests_.answer(from, header, at, {header.id, newest_zxid(), errc::ok});
    clients_.close_after_output(from);
}

void session_keeper::expire_local_sessions() {
    for (const session_id id : host_.expiry().expired(local_sessions_, now_.monotonic)) {
        local_sessions_.close(id);
        if (connection* const owner = clients_.of_session(id)) {
            clients_.close_after_output(*owner);
        }
    }
}

} // namespace conclave::zookeeper
