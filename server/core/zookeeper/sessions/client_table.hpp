/// The client connections of a server.
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"

#include <cstddef>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "conclave/function_ref.hpp"

namespace conclave::zookeeper {

/// Frames for one connection, then perhaps the end of it.
struct client_output {
    connection_id to;
    bytes frames;
    bool close = false; ///< after the frames were sent
    /// More replies are ready to be made: report `go_on` when there is room for them.
    bool has_more = false;
};

/// Finds connections by their id and by the session that they serve, and collects what is to be
/// sent to them.
///
/// Invariant: a session is bound to one connection at most; each connection with output that is not
/// taken is on the list of those exactly once.
/// Owner: the service; core thread only. References stay valid until the connection is removed.
class client_table {
public:
    /// The ids depend on `boot`, because a leader may still hold writes of an earlier start of this
    /// server, and tells connections apart by their ids.
    explicit client_table(std::uint64_t boot = 0) : next_{(boot << 33U >> 1U) + 1} {}

    [[nodiscard]] connection_id draw_id() {
        return std::exchange(next_, connection_id{next_.value + 1});
    }

    connection& add(connection_id id, peer_address peer, instant now);

    /// A session that is bound to it is bound to none then.
    void remove(const connection& which);

    // ---- look-ups ----

    /// Null if it is gone.
    [[nodiscard]] connection* find(connection_id which) const {
        const auto at = connections_.find(which);
        return at == connections_.end() ? nullptr : at->second.get();
    }

    /// The connection that the session is bound to here; null if there is none.
    [[nodiscard]] connection* of_session(session_id which) const;

    [[nodiscard]] std::size_t size() const { return connections_.size(); }

    /// In no particular order.
    void for_each(function_ref<void(connection&)> visit) const;

    /// Ascending.
    [[nodiscard]] std::vector<connection_id> ids() const;
    [[nodiscard]] std::vector<connection_id> ids_that(function_ref<bool(const connection&)> match
    ) const;

    // ---- changes ----

    /// From now on the session belongs to that connection.
    void bind(session_id which, const connection& to) { bound_[which] = to.id; }

    /// Something was added to the connection's outbox.
    void mark_output(connection& to) {
        if (!to.has_output_pending) {
            to.has_output_pending = true;
            with_output_.push_back(to.id);
        }
    }

    /// Reads no more from the connection, and closes it after what is in its outbox.
    void close_after_output(connection& which);

    /// Reads no more from the connection, and closes it after the requests so far are answered.
    void close_when_answered(connection& which);

    /// Appends what is to be sent, oldest first.
    void take_output(std::vector<client_output>& into);

private:
    std::unordered_map<connection_id, std::unique_ptr<connection>> connections_;
    std::unordered_map<session_id, connection_id> bound_;
    std::vector<connection_id> with_output_;
    connection_id next_;
};

} // namespace conclave::zookeeper
