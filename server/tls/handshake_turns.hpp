/// Decides which accepted TLS handshake computes next.
#pragma once

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <deque>
#include <map>
#include <memory>

namespace conclave::tls {

/// A step of a handshake takes about a millisecond, and a stranger can ask for one with a single
/// packet. So the steps wait here, and run one at a time between the other work of their thread.
///
/// Addresses take turns. The newest and the oldest step of an address alternate: a client that
/// comes after a burst does not wait for it, and no step waits forever.
///
/// One thread. Must be owned by a `shared_ptr`.
class handshake_turns : public std::enable_shared_from_this<handshake_turns> {
public:
    using step = boost::asio::any_completion_handler<void()>;
    using ticket = std::weak_ptr<step>;

    /// `percent_max`: the part of the thread's time that steps may take in the long run.
    handshake_turns(boost::asio::io_context& context, int percent_max)
        : timer_(context), percent_max_(percent_max) {}

    /// Runs `what` later, once.
    [[nodiscard]] ticket wait(const boost::asio::ip::address& from, step what);

    /// For a connection that is closed: its step runs soon, without a turn. No effect if it has
    /// run.
    void release(const ticket& which);

private:
    using clock = std::chrono::steady_clock;

    struct source {
        std::deque<std::shared_ptr<step>> steps; ///< oldest first; released ones are empty
        bool takes_newest = true;
    };

    void schedule();
    void run_next();
    [[nodiscard]] std::shared_ptr<step> take_next();
    void charge(clock::time_point begun);

    boost::asio::steady_timer timer_;
    int percent_max_;
    bool is_scheduled_ = false;
    clock::time_point allowed_from_{};
    std::map<boost::asio::ip::address, source> sources_; ///< each has a step
    boost::asio::ip::address last_source_;
};

} // namespace conclave::tls
