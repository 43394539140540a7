#include "server/core/replica/checkpoint_schedule.hpp"

#include <algorithm>

#include "conclave/assert.hpp"

namespace conclave::replica {

namespace {

/// Doubles with each further failure, up to the interval: a full disk is not written without pause.
constexpr std::chrono::milliseconds first_retry_delay{100};

} // namespace

void checkpoint_schedule::start(instant now) {
    newest_.wall_ms = now.wall_ms;
    retry_delay_ = {}; // the replay also declines checkpoints that the disk could take
    due_ = now.monotonic + settings_.interval;
}

bool checkpoint_schedule::is_due(std::size_t unsaved_size, time_point now) const {
    const bool has_enough = unsaved_size >= settings_.dirty_size_max ||
                            transaction_count_ >= settings_.transaction_count_max;
    return !is_running_ && (is_requested_ || now >= due_ || (has_enough && !has_failed()));
}

bool checkpoint_schedule::begin(zxid at, std::size_t unsaved_size, time_point now) {
    CONCLAVE_ASSERT(!is_running_);
    is_requested_ = false;
    due_ = now + settings_.interval;
    const bool is_for_upkeep = std::exchange(is_upkeep_requested_, false);
    if (at == zxid{} || (at == last_begun_ && unsaved_size == 0 && !is_for_upkeep)) {
        return false;
    }
    transaction_count_ = 0;
    last_begun_ = at;
    running_size_ = unsaved_size;
    is_running_ = true;
    return true;
}

void checkpoint_schedule::end(bool succeeded, instant now) {
    CONCLAVE_ASSERT(is_running_);
    usual_time_ = std::max(running_time(now.monotonic), usual_time_ / 2);
    is_running_ = false;
    if (succeeded) {
        newest_ = {last_begun_, now.wall_ms};
        retry_delay_ = {};
    } else {
        last_begun_ = {};
        retry_delay_ = std::min(std::max(2 * retry_delay_, first_retry_delay), settings_.interval);
        due_ = now.monotonic + retry_delay_;
    }
}

} // namespace conclave::replica
