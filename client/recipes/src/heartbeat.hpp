/// The proof that a session is alive, for the owners of locks.
#pragma once

#include "client/recipes/src/waiters.hpp"

#include <boost/asio/basic_waitable_timer.hpp>

#include <cstdint>
#include <memory>

namespace conclave::recipes::detail {

/// Has a quorum confirm the session, for as long as this object exists. All locks of a session
/// share one.
///
/// A server that is cut off from the quorum still answers pings and reads, while the others expire
/// the session. A deposed ZooKeeper leader also answers `sync` (ZOOKEEPER-1675). Only a committed
/// transaction is proof, so the heartbeat is a transaction that changes nothing.
class heartbeat : public std::enable_shared_from_this<heartbeat> {
public:
    using clock = client::session_clock;

    static constexpr int per_timeout = 12;

    /// The first deadlines are earlier unless `session::fail_over_early` was called before.
    /// @param sent_at  when the session sent a write that has been committed
    static std::shared_ptr<heartbeat> of(const client::session& zk, clock::time_point sent_at = {});

    /// Use `of`.
    explicit heartbeat(const client::session& zk);

    /// Waits for a confirmation, unless the last one is recent.
    asio::awaitable<error_code> await_recent();

    /// Calls the handler once: after the next heartbeat, or when `confirmed_until` passes.
    void on_change(waiters::handler_type handler) { changed_->add(std::move(handler)); }

    /// Returns the time before which the servers cannot expire the session.
    [[nodiscard]] clock::time_point confirmed_until() const { return confirmed_until_; }

    /// Returns how often `confirmed_until` has passed.
    [[nodiscard]] std::uint64_t lapse_count() const {
        return lapse_count_ + (clock::now() >= confirmed_until_ ? 1 : 0);
    }

private:
    [[nodiscard]] clock::duration interval() const;
    void confirm(clock::time_point sent_at);
    void send_after(clock::time_point previous);
    void send();
    void on_reply(error_code failed, clock::time_point sent_at);
    void await_session_end();

    client::session zk_; ///< without a time limit
    std::shared_ptr<const clock::time_point> active_since_;
    client::state_watch states_;
    asio::basic_waitable_timer<clock> next_;
    asio::basic_waitable_timer<clock> lapse_;
    std::shared_ptr<waiters> changed_;
    clock::time_point confirmed_at_; ///< when the last confirmed request was sent
    clock::time_point confirmed_until_;
    std::uint64_t lapse_count_ = 0; ///< without a lapse that still lasts
    error_code refusal_;            ///< of the last heartbeat, if repeating it will not help
};

} // namespace conclave::recipes::detail
