/// Shares the core thread among connections (decision 15).
#pragma once

#include "server/core/replica/instant.hpp"
#include "server/core/replica/settings.hpp"

#include <cstdint>
#include <optional>

namespace conclave::replica {

/// The share that one connection has had. Its service keeps it, and `turn_schedule` changes it.
struct turn_account {
    std::uint64_t busy_until = 0; ///< on the clock of the schedule; beyond the round it is debt
    std::uint64_t batch = 0;      ///< the last one in which it has worked
    std::size_t batch_steps = 0;  ///< in that batch
    bool has_whole_turn = false;  ///< in that batch
    time_point paused_until{};    ///< its writes, under overload
};

/// A deficit round robin. Its clock counts steps, so it needs no list of connections.
///
/// Each connection may take `connection_steps` in a round, and carries its debt into later ones.
/// Turns begin until the batch is full, and the round lasts until a batch is not. A light
/// connection, whose last turn was short, need not wait for that.
///
/// Preparing and applying have budgets of their own, because all writes wait for them.
/// Owner: the replica; core thread only.
class turn_schedule {
public:
    explicit turn_schedule(const turn_limits& limits) : limits_(limits) {}

    [[nodiscard]] const turn_limits& limits() const { return limits_; }

    // ---- connections ----

    /// The steps that the connection may take now. A request may begin if there is one.
    [[nodiscard]] std::size_t allowance(const turn_account& of) const {
        if (of.batch == batch_ ? of.has_whole_turn : may_begin_whole_turn(of)) {
            return left_in_round(of);
        }
        const std::size_t light = limits_.light_steps;
        const std::size_t used = of.batch == batch_ || of.batch_steps >= light ? of.batch_steps : 0;
        return std::min(left_in_round(of), light - std::min(light, used));
    }

    /// The connection has taken steps in its turn.
    void spend(turn_account& by, std::size_t steps) {
        if (by.batch != batch_) {
            by.has_whole_turn = may_begin_whole_turn(by);
            by.batch = batch_;
            by.batch_steps = 0;
        }
        by.batch_steps += steps;
        batch_steps_ += steps;
        charge(by, steps);
    }

    /// The connection has caused steps outside of its turn.
    void charge(turn_account& to, std::size_t steps) {
        to.busy_until = std::max(to.busy_until, clock_) + steps;
        latest_ = std::max(latest_, to.busy_until);
    }

    // ---- writes in flight ----

    /// A connection has sent a write. `sent_size`: of those that it had in flight before.
    void note_write(turn_account& by, std::size_t size, std::size_t sent_size, time_point now);

    /// Its next write must wait for an earlier one. The limit is lower beside a light writer,
    /// because that waits for all that is in flight.
    [[nodiscard]] bool
    has_enough_in_flight(const turn_account& of, std::size_t sent_size, time_point now) const {
        return sent_size >= limits_.write_size_max ||
               (sent_size >= limits_.shared_write_size_max && now < shared_until(of));
    }

    /// A light writer has one write in flight at a time, of at most so many bytes.
    static constexpr std::size_t small_write_size_max = 4096;

    // ---- writes under overload ----

    /// Each write is followed by a pause, which grows with its size and with the pressure.
    void pace(turn_account& by, std::size_t write_size, time_point now);

    /// Short pauses only add up, so that small writes at a modest rate never wait.
    [[nodiscard]] static bool is_paused(const turn_account& of, time_point now) {
        return of.paused_until > now + pause_min;
    }

    /// When paused connections should be looked at again; nothing if there are none.
    [[nodiscard]] std::optional<time_point> next_deadline(time_point now) const;

    // ---- the log ----

    /// Both return what is left in this batch, for the caller to count down.
    [[nodiscard]] std::size_t& preparing_steps() { return preparing_steps_; }

    [[nodiscard]] std::size_t& applying_steps() { return applying_steps_; }

    [[nodiscard]] bool may_prepare() const { return preparing_steps_ != 0; }

    // ---- batches ----

    /// `pressure`: the fullest of the backlogs of writes, as a share of its limit.
    void end_batch(double pressure);

    /// Work may wait for nothing but the next batch.
    [[nodiscard]] bool has_work() const {
        return was_preparing_cut_ ||
               (latest_ > clock_ && 2 * (latest_ - clock_) >= limits_.connection_steps);
    }

private:
    static constexpr std::chrono::milliseconds pause_min{5};

    [[nodiscard]] time_point shared_until(const turn_account& of) const {
        return &of == light_writer_ ? shared_earlier_until_ : shared_until_;
    }

    [[nodiscard]] std::size_t left_in_round(const turn_account& of) const {
        const std::uint64_t end = clock_ + limits_.connection_steps;
        return end - std::clamp(of.busy_until, clock_, end);
    }

    /// A short rest is kept for the next round, because each turn costs a write to the socket.
    [[nodiscard]] bool may_begin_whole_turn(const turn_account& of) const {
        return batch_steps_ < limits_.batch_steps &&
               2 * left_in_round(of) > limits_.connection_steps;
    }

    turn_limits limits_;
    std::uint64_t clock_ = 0;       ///< a connection may work up to `connection_steps` beyond it
    std::uint64_t round_start_ = 0; ///< the clock when this round began
    std::uint64_t latest_ = 0;      ///< the highest `busy_until`
    std::uint64_t batch_ = 1;
    std::size_t batch_steps_ = 0;
    unsigned idle_count_ = 0; ///< of the last rounds, in which no connection has worked

    const turn_account* light_writer_ = nullptr; ///< the latest; only compared, it may be gone
    time_point shared_until_{};                  ///< a moment after its write
    time_point shared_earlier_until_{};          ///< the same for the light writer before it

    double pressure_ = 0;
    time_point paused_until_{}; ///< the latest of all connections

    std::size_t preparing_steps_ = limits_.log_steps;
    std::size_t applying_steps_ = limits_.log_steps;
    bool was_preparing_cut_ = false;
};

} // namespace conclave::replica
