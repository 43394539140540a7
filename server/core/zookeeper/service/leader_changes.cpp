/// Connections and sessions while the leader changes, or is lost (zab 4.4, 4.5.6).
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"

#include <utility>

namespace conclave::zookeeper {

namespace {

bool is_of_ensemble(const connection& which) {
    return which.phase != connection_phase::awaiting_handshake && !which.is_local;
}

} // namespace

void session_keeper::before_new_contact(replica::new_contact why) {
    leave_read_only();
    if (why != replica::new_contact::epoch) {
        return;
    }
    // Clients could not reach a leader until now, so each session gets its full timeout
    // (zookeeper-protocol 10.2).
    sessions_.restart_all(now_.monotonic);
    leave_moved_sessions();
    // The next leader proposes expiry and reaping itself. A client that has gone may be connected
    // to another server, where requests of the old connection must not overtake new ones.
    host_.forget_writes(service_, [&](const replica::own_write& each) {
        const connection* const from = clients_.find(connection_id{each.client});
        return from == nullptr || from->close_after_output;
    });
    directory_.restart();          // the places of sessions say nothing about a later epoch
    handshakes_.forget_sessions(); // they are asked for again
}

void session_keeper::after_resending(replica::new_contact why) {
    ask_again_about_sessions();
    for (const auto& [asker, what] : directory_.take_for_serving()) {
        on_revalidate(asker, what);
    }
    if (why == replica::new_contact::link) {
        return touch_all_sessions();
    }
    if (!serves_clients()) {
        clients_.for_each([&](connection& each) {
            if (is_of_ensemble(each)) {
                requests_.close_after_accepted_writes(each);
            }
        });
    }
    if (host_.place().is_following) {
        touch_all_sessions();
    }
    replay_held_frames();
}

/// Requests of sessions that have moved away must not be sent again: the next leader does not know
/// where the sessions are, and an old request could overtake a newer one of the same client.
void session_keeper::leave_moved_sessions() {
    const auto is_left_behind = [](const connection& each) {
        return each.is_left_behind;
    };
    for (const connection_id id : clients_.ids_that(is_left_behind)) {
        clients_.close_after_output(*clients_.find(id));
    }
}

void session_keeper::replay_held_frames() {
    const auto holds = [](const connection& each) {
        return !each.held_frames.empty() && each.phase != connection_phase::catching_up;
    };
    for (const connection_id id : clients_.ids_that(holds)) {
        connection* from = clients_.find(id);
        for (const bytes& frame : std::exchange(from->held_frames, {})) {
            if (from->phase != connection_phase::closing) {
                requests_.on_request(*from, frame, now_.monotonic);
            }
        }
    }
}

/// zab 4.4.6: connections outlive a change of leaders, but never longer than a new leader would
/// surely tolerate.
void session_keeper::close_abandoned_connections() {
    const std::optional<time_point> since = host_.place().leaderless_since;
    if (!since || now_.monotonic - *since < settings_.limits.parking_time) {
        return;
    }
    close_sessions();
}

/// Ends every connection that takes part in the ensemble; the sessions live on elsewhere.
void session_keeper::close_sessions() {
    clients_.for_each([&](connection& each) {
        if (is_of_ensemble(each)) {
            clients_.close_after_output(each);
        }
    });
}

} // namespace conclave::zookeeper
