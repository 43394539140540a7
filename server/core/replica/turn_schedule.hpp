/// Shares the core thread and the memory for reads among connections (decisions 15 and 20).
#pragma once

#include "server/core/replica/account.hpp"
#include "server/core/replica/instant.hpp"
#include "server/core/replica/settings.hpp"

#include <conclave/function_ref.hpp>

#include <array>
#include <cstdint>
#include <optional>

namespace conclave::replica {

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

    /// For the connections of a tenant other than `default`. All tenants share the steps for the
    /// log that `whole` has, which must outlive this.
    turn_schedule(const turn_limits& limits, turn_schedule& whole)
        : limits_(limits), whole_(&whole) {}

    [[nodiscard]] const turn_limits& limits() const { return limits_; }

    // ---- tenants ----

    /// While other tenants are in use, all connections of this one together get the turn of one
    /// connection in each batch, and share the limits for writes in flight and for reads.
    void set_crowded(bool is_crowded) { is_crowded_ = is_crowded; }

    [[nodiscard]] bool is_crowded() const { return is_crowded_; }

    /// The next write of the tenant must wait. `load`: see `write_pipeline::load_of`.
    [[nodiscard]] bool has_tenant_enough(std::size_t load, bool is_light) const {
        return is_crowded_ && load >= limits_.shared_write_size_max / (is_light ? 1 : 2);
    }

    /// True if a connection has worked in this batch.
    [[nodiscard]] bool has_worked() const { return batch_steps_ != 0; }

    // ---- connections ----

    /// The steps that the connection may take now. A request may begin if there is one.
    [[nodiscard]] std::size_t allowance(const account& of) const {
        if (has_whole_turn(of)) {
            return left_in_round(of);
        }
        const std::size_t light =
            light_batch_steps_ < (is_crowded_ ? batch_size() / 4 : overflow_size())
                ? limits_.light_steps
                : 0;
        const std::size_t used = of.batch == batch_ || of.batch_steps >= light ? of.batch_steps : 0;
        return std::min(left_in_round(of), light - std::min(light, used));
    }

    /// The connection has taken steps in its turn.
    void spend(account& by, std::size_t steps) {
        by.has_whole_turn = has_whole_turn(by);
        if (by.batch != batch_) {
            by.batch = batch_;
            by.batch_steps = 0;
        }
        by.batch_steps += steps;
        light_batch_steps_ += by.has_whole_turn ? 0 : steps;
        batch_steps_ += steps;
        charge(by, steps);
    }

    /// The connection has caused steps outside of its turn.
    void charge(account& to, std::size_t steps);

    // ---- waiting ----

    /// `account::take_turn` is called once it has steps. No effect while it is parked.
    void await_turn(account& of) {
        if (of.awaits == account::wait::none || of.awaits == account::wait::memory) {
            move(of, account::wait::turn);
        }
    }

    /// Gives a turn to each waiting connection that has steps. The others keep their places.
    void give_turns();

    /// The disk has ended some requests. Their connections await a turn.
    void on_rows_fetched(function_ref<bool(rows::fetch_ticket)> has_fetched);

    [[nodiscard]] bool has_waiting() const { return waiting_count_ != 0; }

    /// The connection is gone.
    void close(account& gone);

    // ---- memory for reads ----

    /// The reads of the connection hold `now` bytes in place of `before`.
    void resize_read(account& of, std::size_t before, std::size_t now);

    /// The read that has asked `may_grow` has ended, and frees `size` bytes.
    void end_read(account& of, std::size_t size);

    /// False if its reads must not grow, because memory is short and it has more than its share.
    /// It then waits for memory. One such connection at a time may overdraw, so that all end.
    /// @param needs_overdraft  it asks for more than any share
    [[nodiscard]] bool may_grow(account& of, bool needs_overdraft = false);

    /// So many connections have taken their shares that none has one any more.
    [[nodiscard]] bool is_memory_exhausted() const { return read_size_ > 4 * read_size_max(); }

    /// True if other connections wait for the end of its reads.
    [[nodiscard]] bool is_in_the_way(const account& of) const {
        return overdrawn_ == &of && !list_of(account::wait::memory).empty();
    }

    // ---- writes in flight ----

    /// A connection has sent a write of `size` bytes, which its `write_size` does not count yet.
    void note_write(account& by, std::size_t size, time_point now);

    /// Its next write must wait for an earlier one. The limit is lower beside a light writer,
    /// because that waits for all that is in flight.
    [[nodiscard]] bool has_enough_in_flight(const account& of, time_point now) const {
        return of.write_size >= limits_.write_size_max ||
               (of.write_size >= limits_.shared_write_size_max && now < shared_until(of));
    }

    /// A write of some connection must wait. Such connections ask again after each batch.
    void note_held_back(time_point now) {
        held_back_since_ = is_holding_back(now) ? held_back_since_ : now;
        held_back_at_ = now;
    }

    /// How long writes have been held back without a pause.
    [[nodiscard]] time_point held_back_time(time_point now) const {
        return is_holding_back(now) ? now - held_back_since_ : time_point{};
    }

    /// The part of `account::write_size` for a write whose cost follows from the state. A light
    /// writer waits for one of them.
    [[nodiscard]] std::size_t size_of_unknown_cost() const { return limits_.shared_write_size_max; }

    /// A light writer has one write in flight at a time, of at most so many bytes.
    static constexpr std::size_t small_write_size_max = 4096;

    // ---- writes under overload ----

    /// Each write is followed by a pause, which grows with its size and with the pressure.
    void pace(account& by, std::size_t write_size, time_point now);

    /// Short pauses only add up, so that small writes at a modest rate never wait.
    [[nodiscard]] static bool is_paused(const account& of, time_point now) {
        return of.paused_until > now + pause_min;
    }

    /// When paused connections should be looked at again; nothing if there are none.
    [[nodiscard]] std::optional<time_point> next_deadline(time_point now) const;

    // ---- the log ----

    /// Both return what is left in this batch, for the caller to count down.
    [[nodiscard]] std::size_t& preparing_steps() { return log_steps().preparing_steps_; }

    [[nodiscard]] std::size_t& applying_steps() { return log_steps().applying_steps_; }

    [[nodiscard]] bool may_prepare() const { return preparing_steps_ != 0; }

    // ---- batches ----

    /// `pressure`: the fullest of the backlogs of writes, as a share of its limit.
    void end_batch(double pressure);

    /// Work may wait for nothing but the next batch.
    [[nodiscard]] bool has_work() const {
        return was_preparing_cut_ || !list_of(account::wait::turn).empty() ||
               (latest_ > clock_ && 2 * (latest_ - clock_) >= limits_.connection_steps);
    }

private:
    friend class disk_scope;

    static constexpr std::chrono::milliseconds pause_min{5};

    void move(account& which, account::wait to);

    [[nodiscard]] turn_schedule& log_steps() { return whole_ != nullptr ? *whole_ : *this; }

    /// The steps from which on no whole turn begins, and those from which on none continues.
    [[nodiscard]] std::size_t batch_size() const {
        return is_crowded_ ? limits_.connection_steps : limits_.batch_steps;
    }

    [[nodiscard]] std::size_t overflow_size() const { return (is_crowded_ ? 1 : 2) * batch_size(); }

    [[nodiscard]] std::size_t read_size_max() const {
        return limits_.read_size_max / (is_crowded_ ? 4 : 1);
    }

    [[nodiscard]] bool is_holding_back(time_point now) const {
        return held_back_at_ && now - *held_back_at_ < std::chrono::seconds{1};
    }

    [[nodiscard]] const std::list<account*>& list_of(account::wait cause) const {
        return waiting_.at(static_cast<std::size_t>(cause));
    }

    [[nodiscard]] time_point shared_until(const account& of) const {
        return &of == light_writer_ ? shared_earlier_until_ : shared_until_;
    }

    [[nodiscard]] std::size_t left_in_round(const account& of) const {
        const std::uint64_t end = clock_ + limits_.connection_steps;
        return end - std::clamp(of.busy_until, clock_, end);
    }

    /// A short rest is kept for the next round, because each turn costs a write to the socket. Many
    /// connections may begin a turn with one step, so begun turns end too if the batch overflows.
    [[nodiscard]] bool has_whole_turn(const account& of) const {
        if (of.batch == batch_) {
            return of.has_whole_turn && batch_steps_ < overflow_size();
        }
        return batch_steps_ < batch_size() && 2 * left_in_round(of) > limits_.connection_steps;
    }

    turn_limits limits_;
    turn_schedule* whole_ = nullptr;
    bool is_crowded_ = false;
    std::uint64_t clock_ = 0;       ///< a connection may work up to `connection_steps` beyond it
    std::uint64_t round_start_ = 0; ///< the clock when this round began
    std::uint64_t latest_ = 0;      ///< the highest `busy_until`
    std::uint64_t full_count_ = 0;  ///< of the batches in this round
    std::uint64_t batch_ = 1;
    std::size_t batch_steps_ = 0;
    std::size_t light_batch_steps_ = 0; ///< a part of them: many may be light, or only look so
    unsigned idle_count_ = 0;           ///< of the last rounds, in which no connection has worked

    const account* light_writer_ = nullptr; ///< the latest; only compared, it may be gone
    time_point shared_until_{};             ///< a moment after its write
    time_point shared_earlier_until_{};     ///< the same for the light writer before it

    double pressure_ = 0;
    time_point paused_until_{}; ///< the latest of all connections
    time_point held_back_since_{};
    std::optional<time_point> held_back_at_;

    std::size_t preparing_steps_ = limits_.log_steps;
    std::size_t applying_steps_ = limits_.log_steps;
    bool was_preparing_cut_ = false;

    std::array<std::list<account*>, 4> waiting_; ///< by cause, oldest first
    std::size_t waiting_count_ = 0;
    std::size_t read_size_ = 0;
    std::size_t reader_count_ = 0;
    const account* overdrawn_ = nullptr;
};

/// Surrounds a piece of work on rows. If the work pauses before a row on disk, its connection is
/// parked until the disk has read that row. All work of both protocols waits in this way.
class [[nodiscard]] disk_scope {
public:
    enum class urgency : std::uint8_t {
        own,    ///< only its own client waits for it
        of_all, ///< all writes wait for it, so it reads a few rows itself in each turn
    };

    disk_scope(
        turn_schedule& turns, account& of, rows::disk_turn& current, urgency is = urgency::own
    );
    disk_scope(const disk_scope&) = delete;
    disk_scope& operator=(const disk_scope&) = delete;
    ~disk_scope();

    [[nodiscard]] bool has_paused() const { return current_.has_paused; }

private:
    turn_schedule& turns_;
    account& of_;
    rows::disk_turn& current_;
    rows::disk_turn_scope scope_;
};

} // namespace conclave::replica
