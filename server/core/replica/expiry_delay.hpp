/// When sessions and leases expire (zookeeper-protocol 10, zab 4.4.4).
#pragma once

#include "server/core/replica/expiry_table.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <vector>

namespace conclave::replica {

/// A session expires when its client has been silent for the session's timeout, and the server was
/// able to read from it all that time. `expiry_table` knows the deadlines; this class postpones
/// them while the server did not run, or did not read from its clients.
///
/// Invariant: after a time in which the server could not read, no session expires before the server
/// has read for as long, or for the longest session timeout if that is shorter. A server that is
/// always overloaded or starved, but makes progress, postpones an expiry by that timeout at most.
/// Owner: the replica; core thread only. Ends no session: that takes a transaction.
class expiry_delay {
public:
    /// `timeout_max`: the longest timeout that a session can have.
    explicit expiry_delay(std::chrono::milliseconds timeout_max) : timeout_max_(timeout_max) {}

    /// The server's clock has ticked; `due`: when it should have.
    void on_tick(time_point due, time_point now);

    /// `is_blocked`: the server reads no requests at the moment, because too much is in flight.
    void on_input(bool is_blocked, time_point now);

    /// To be called after each batch.
    void on_progress(zxid applied, time_point now);

    /// Sessions that have expired, in order of deadline, then id; a bounded number at a time. The
    /// same holds for leases, which their clients keep alive in the same way.
    template <class Id>
    [[nodiscard]] std::vector<Id> expired(const expiry_table<Id>& in, time_point now) const {
        constexpr std::size_t count_max = 1000;
        const bool is_postponed = blocked_since_ || now < none_before_;
        return in.due(is_postponed ? overdue_until_ : now, count_max);
    }

    /// When `expired` will find the next one; nothing if that depends on blocked input.
    template <class Id>
    [[nodiscard]] std::optional<time_point> next_deadline(const expiry_table<Id>& in) const {
        const std::optional<time_point> next = in.next_deadline();
        if (next && *next <= overdue_until_) {
            return next;
        }
        return next && !blocked_since_ ? std::optional{std::max(*next, none_before_)}
                                       : std::nullopt;
    }

    [[nodiscard]] bool is_blocked() const { return blocked_since_.has_value(); }

private:
    void postpone(time_point unread, time_point now);

    std::chrono::milliseconds timeout_max_;
    time_point ticked_at_{};   ///< 0: not yet
    time_point none_before_{}; ///< no session expires until then
    std::optional<time_point> blocked_since_;

    struct progress_mark {
        time_point at;
        time_point worked; ///< the time since the start, without long pauses
    };

    zxid applied_;
    std::deque<progress_mark> marks_; ///< one for each second of the longest timeout
    time_point overdue_until_{};      ///< deadlines up to then are not postponed any more
};

} // namespace conclave::replica
