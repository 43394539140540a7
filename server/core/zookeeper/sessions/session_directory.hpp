/// Where each session lives, as the leader knows it (zab 4.4).
#pragma once

#include "server/core/zookeeper/sessions/session_messages.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "conclave/types.hpp"

namespace conclave::zookeeper {

/// A server and one of its connections. A client may come back to a server that still holds
/// requests of the connection that it left, so the server alone does not identify the place.
struct session_place {
    server_id server;
    std::uint64_t connection{};

    friend bool operator==(const session_place&, const session_place&) = default;
};

/// The leader's record of which connection may use which session, and of the servers that wait for
/// an answer about one.
///
/// Invariant: a request that changes something is accepted from one place per session only. The
/// record holds for one epoch: the next leader learns the places from the first requests.
/// Owner: the service; core thread only. Followers have an empty one.
class session_directory {
public:
    /// A server that asks whether a session lives.
    using question = std::pair<server_id, revalidate_message>;

    /// Leadership is over. Questions that wait for a barrier stay, since its result will come.
    void clear();

    /// A new epoch has begun.
    void restart();

    // ---- sessions that are being opened: proposed, not applied yet ----

    /// @return false if it is being opened already
    [[nodiscard]] bool begin_opening(session_id which, session_place by);

    [[nodiscard]] bool is_opening(session_id which) const { return opening_.contains(which); }

    /// The end of a session was proposed. No effect unless the session is being opened.
    void mark_closing(session_id which);

    /// True if the end of a session was proposed, and its opening is not applied here yet.
    [[nodiscard]] bool is_closing(session_id which) const;

    void on_opened(session_id which) { opening_.erase(which); }

    // ---- places ----

    /// True if the session lives at that place. The first place of a session in this epoch is
    /// right.
    [[nodiscard]] bool is_at(session_id which, session_place place);

    /// False if the session is known to live at another server.
    [[nodiscard]] bool may_be_at(session_id which, server_id server) const;

    /// The session lives there from now on.
    void move(session_id which, session_place to);

    /// A write from the present place was accepted, so the session never returns to an earlier one.
    void note_write(session_id which);

    /// The connection at `gone` has ended before the session reached it: the session is where it
    /// was before. @return that place, if the session returns to one
    std::optional<session_place> give_back(session_id which, session_place gone);

    /// The session is closed. @return the servers that waited for that decision
    [[nodiscard]] std::vector<question> on_closed(session_id which);

    // ---- questions ----

    /// Keeps the question until this server serves. Of too many, the handshakes time out.
    void await_serving(question asked);

    [[nodiscard]] std::vector<question> take_for_serving() {
        return std::exchange(awaiting_serving_, {});
    }

    /// Keeps the question until it is decided whether the session closes.
    void await_close(question asked) { awaiting_close_.push_back(std::move(asked)); }

    /// Keeps the question until the barrier with that token tells whether this server still leads.
    void await_barrier(std::uint64_t token, question asked) {
        awaiting_barrier_.emplace(token, std::move(asked));
    }

    /// @return nothing if no question waits for that barrier
    [[nodiscard]] std::optional<question> take_for_barrier(std::uint64_t token);

private:
    struct ownership {
        session_place now;
        session_place before; ///< in case the connection at `now` has ended
        session_place writer; ///< of the newest accepted write
    };

    std::unordered_map<session_id, ownership> owners_;
    std::unordered_map<session_id, bool> opening_; ///< true if it is closing already
    std::vector<question> awaiting_serving_;
    std::vector<question> awaiting_close_;
    std::map<std::uint64_t, question> awaiting_barrier_;
};

} // namespace conclave::zookeeper
