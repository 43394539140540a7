/// Client connections whose handshake is not finished.
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"

#include <chrono>
#include <deque>
#include <utility>
#include <vector>

#include "conclave/function_ref.hpp"
#include "conclave/types.hpp"

namespace conclave::zookeeper {

/// Knows which connections wait for what before their session begins, and until when.
///
/// Invariant: each wait ends, by what it waits for or by its deadline. A connection that has gone
/// is passed over by the caller. Owner: the service; core thread only.
class handshake_queue {
public:
    /// The connection must have a session by `deadline`. Deadlines are given in ascending order.
    void expect(connection_id from, time_point deadline) { expected_.emplace_back(deadline, from); }

    /// Connections whose deadline has passed, oldest first.
    [[nodiscard]] std::vector<connection_id> take_overdue(time_point now);

    // ---- clients that have seen a newer state than this server has ----

    /// The handshake is repeated once `needs` is applied, or after a moment.
    void hold(connection_id from, zxid needs, time_point now);

    /// Connections whose handshake is to be repeated, oldest first.
    [[nodiscard]] std::vector<connection_id> take_ready(zxid applied, time_point now);

    // ---- sessions that the leader knows and this server does not yet ----

    struct awaited_session {
        connection_id by;
        zxid owned_since;
        time_point until{};
    };

    /// The leader gave a session to the connection whose opening is not applied here.
    void await_session(connection_id by, zxid owned_since, time_point now);

    /// Removes those for which `is_over` returns true.
    void resume_sessions(function_ref<bool(const awaited_session&)> is_over);

    void forget_sessions() { awaited_.clear(); }

    [[nodiscard]] bool awaits_entries() const { return !held_.empty() || !awaited_.empty(); }

    // ---- time ----

    /// The next deadline, or `latest` if that is earlier.
    [[nodiscard]] time_point next_deadline(time_point latest) const;

private:
    struct held_handshake {
        connection_id from;
        zxid needs;
        time_point until{};
    };

    std::deque<std::pair<time_point, connection_id>> expected_;
    std::vector<held_handshake> held_;
    std::vector<awaited_session> awaited_;
};

} // namespace conclave::zookeeper
