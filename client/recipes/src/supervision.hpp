/// The deadlines for work that needs a lock or a leadership.
#pragma once

#include "client/recipes/src/waiters.hpp"

#include <conclave/recipes/ownership.hpp>

#include <boost/asio/basic_waitable_timer.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace conclave::recipes::detail {

/// Tells the owner of a lock when its work must begin to stop, and when it must have ended.
/// The deadlines move forward with each `heartbeat`.
class supervision : public std::enable_shared_from_this<supervision> {
public:
    using clock = client::session_clock;

    /// @param grace  the time from `stop_at` to `deadline`. It is a quarter of the session timeout
    /// by default, and a third at most.
    static std::shared_ptr<supervision> start(
        const client::session& zk,
        ownership held,
        std::optional<std::chrono::milliseconds> grace = std::nullopt
    );

    /// Use `start`.
    supervision(
        const client::session& zk, ownership held, std::optional<std::chrono::milliseconds> grace
    );

    /// Returns whether work may continue. It becomes true again after an outage that ends before
    /// the deadline.
    [[nodiscard]] bool is_safe() const { return !loss_ && clock::now() < stop_at_; }

    [[nodiscard]] clock::time_point stop_at() const { return stop_at_; }

    /// Returns the time at which the work must have ended. Unless the node was deleted or the
    /// session was ended on request, no other client can own the lock before.
    [[nodiscard]] clock::time_point deadline() const { return deadline_; }

    /// Returns why the ownership has ended, or no error while it lasts.
    [[nodiscard]] error_code loss() const { return loss_; }

    /// Returns the name of the node that has caused the loss `error::other_recipe`.
    [[nodiscard]] const std::string& rival() const;

    /// Returns how long a request of the work may wait: until `stop_at`, so that an outage does not
    /// block the work for all of its grace period. A later request gets the time of one heartbeat.
    [[nodiscard]] std::chrono::milliseconds request_limit() const;

    [[nodiscard]] ownership& held() { return held_; }

    /// Does the same as `ownership::async_commit`, but fails with `errc::operation_timeout` after
    /// `request_limit`.
    void commit(const client::transaction& steps, commit_handler handler);

    /// Waits until a deadline has moved or passed, or the ownership has ended.
    asio::awaitable<void> changed() { return changed_->wait(); }

    /// Ends the waits of `changed`.
    void wake() { changed_->tell_all({}); }

private:
    void follow_heartbeat();
    void on_loss(error_code why);
    void announce();
    [[nodiscard]] clock::duration grace() const;

    client::session zk_;
    ownership held_;
    std::optional<std::chrono::milliseconds> chosen_grace_;
    asio::basic_waitable_timer<clock> alarm_;
    std::shared_ptr<waiters> changed_;
    clock::time_point stop_at_;
    clock::time_point deadline_;
    error_code loss_;
};

} // namespace conclave::recipes::detail
