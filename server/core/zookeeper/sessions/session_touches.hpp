/// Reports of a follower to its leader about the sessions of its clients (zab 4.4.4).
#pragma once

#include "server/core/zookeeper/sessions/client_table.hpp"
#include "server/core/zookeeper/sessions/session_messages.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

namespace conclave::zookeeper {

/// Collects the sessions that have shown life here since the last report, so that the leader does
/// not expire them.
///
/// Invariant: a session is reported once per interval at most, however busy it is.
/// Owner: the service; core thread only.
class session_touches {
public:
    void add(connection& by);

    /// The next report is due at once.
    void hurry() { due_ = {}; }

    /// The messages of a report, with `count_max` sessions each; empty if none is due. The next one
    /// is due after `interval`.
    [[nodiscard]] std::vector<touch_message> take_report(
        client_table& clients,
        time_point now,
        std::chrono::milliseconds interval,
        std::size_t count_max
    );

    /// When the next report is due; nothing if there is nothing to report.
    [[nodiscard]] std::optional<time_point> next_deadline() const {
        return sessions_.empty() ? std::nullopt : std::optional{due_};
    }

private:
    std::vector<touched_session> sessions_;
    std::vector<connection_id> connections_; ///< in the same order
    time_point due_{};
};

} // namespace conclave::zookeeper
