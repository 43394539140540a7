#include "server/core/replica/turn_schedule.hpp"

#include <algorithm>
#include <utility>

namespace conclave::replica {

void turn_schedule::note_write(
    turn_account& by, std::size_t size, std::size_t sent_size, time_point now
) {
    constexpr std::chrono::milliseconds shared_time{100};
    if (sent_size == 0 && size <= small_write_size_max) {
        if (std::exchange(light_writer_, &by) != &by) {
            shared_earlier_until_ = shared_until_;
        }
        shared_until_ = now + shared_time;
    }
    pace(by, size, now);
}

/// Pauses begin at half of the limit. At the limit, one connection writes 4 MB a second.
void turn_schedule::pace(turn_account& by, std::size_t write_size, time_point now) {
    constexpr double pressure_min = 0.5;
    constexpr std::size_t entry_overhead = 256; // bytes
    constexpr double nanoseconds_per_byte_max = 250;
    constexpr std::chrono::milliseconds pause_max{250}; // far below any session timeout
    if (pressure_ <= pressure_min) {
        return;
    }
    const double excess = std::min(1.0, (pressure_ - pressure_min) / (1 - pressure_min));
    const time_point pause{static_cast<std::int64_t>(
        static_cast<double>(write_size + entry_overhead) * nanoseconds_per_byte_max * excess *
        excess
    )};
    by.paused_until = std::min(std::max(by.paused_until, now) + pause, now + pause_max);
    paused_until_ = std::max(paused_until_, by.paused_until);
}

std::optional<time_point> turn_schedule::next_deadline(time_point now) const {
    return paused_until_ > now + pause_min ? std::optional{now + pause_min} : std::nullopt;
}

void turn_schedule::end_batch(double pressure) {
    constexpr unsigned idle_count_max = 16;
    // If all that want to work are in debt, the rounds pass faster and faster.
    const bool is_idle_round = batch_steps_ == 0 && clock_ == round_start_;
    idle_count_ = is_idle_round ? std::min(idle_count_ + 1, idle_count_max) : 0;
    if (batch_steps_ >= limits_.batch_steps) {
        ++clock_; // keeps light connections going, however long the round lasts
    } else {
        // Those single steps are part of the round: only connections in debt could use more.
        clock_ = round_start_ =
            std::max(clock_ + 1, round_start_ + (limits_.connection_steps << idle_count_));
    }
    batch_steps_ = 0;
    ++batch_;
    pressure_ = pressure;
    was_preparing_cut_ = preparing_steps_ == 0;
    preparing_steps_ = limits_.log_steps;
    applying_steps_ = limits_.log_steps;
}

} // namespace conclave::replica
