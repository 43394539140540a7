/// Decides which accepted TLS handshake computes next.
#pragma once

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>

namespace conclave::tls {

/// A step of a handshake takes about a millisecond, and a stranger can ask for one with a single
/// packet. So the steps wait here, and run one at a time between the other work of their thread.
///
/// The first steps of handshakes alternate with later ones, so a handshake that has begun ends
/// soon. Within each kind, addresses take turns. The newest and the oldest step of an address
/// alternate: a client that comes after a burst does not wait for it, and no step waits forever.
///
/// A flood from many addresses can outnumber any honest one. So addresses that have completed a
/// handshake have a third of the turns for themselves.
///
/// One thread. Must be owned by a `shared_ptr`.
class handshake_turns : public std::enable_shared_from_this<handshake_turns> {
public:
    using step = boost::asio::any_completion_handler<void()>;

    /// Each handshake has one, and uses it for all its steps.
    struct ticket {
        std::weak_ptr<step> waiting;
        bool has_begun = false;
    };

    /// `percent_max`: the part of the thread's time that steps may take in the long run.
    handshake_turns(boost::asio::io_context& context, int percent_max)
        : timer_(context), percent_max_(percent_max) {}

    /// Runs `what` later, once.
    void wait(ticket& own, const boost::asio::ip::address& from, step what);

    /// Runs the step of a closed connection soon, without a turn. No effect if none waits.
    void release(const ticket& own);

    /// A handshake with that address has succeeded. The newest 1,024 such addresses are known.
    void note_success(const boost::asio::ip::address& from);

    [[nodiscard]] bool knows(const boost::asio::ip::address& from) const {
        return known_.contains(from);
    }

private:
    using clock = std::chrono::steady_clock;

    class step_queue {
    public:
        void push(const boost::asio::ip::address& from, std::shared_ptr<step> what);

        /// Returns null if there is none, or all were released.
        [[nodiscard]] std::shared_ptr<step> pop();

        [[nodiscard]] bool empty() const { return order_.empty(); }

    private:
        struct source {
            std::deque<std::shared_ptr<step>> steps; ///< oldest first; released ones are empty
            bool takes_newest = true;
        };

        std::map<boost::asio::ip::address, source> sources_; ///< each has a step
        std::deque<boost::asio::ip::address> order_; ///< the keys of `sources_`, by their next turn
    };

    void schedule();
    void run_next();
    [[nodiscard]] std::shared_ptr<step> take_next();
    void charge(clock::time_point begun);

    boost::asio::steady_timer timer_;
    int percent_max_;
    bool is_scheduled_ = false;
    std::size_t next_queue_ = 0;
    clock::time_point allowed_from_{};
    step_queue first_steps_;
    step_queue later_steps_;
    step_queue known_steps_; ///< all steps of known addresses
    std::map<boost::asio::ip::address, std::uint64_t>
        known_; ///< with the number of its last success
    std::uint64_t success_count_ = 0;
};

} // namespace conclave::tls
