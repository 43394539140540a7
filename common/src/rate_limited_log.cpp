#include "conclave/rate_limited_log.hpp"

namespace conclave {

rate_limited_log rate_limited_log::for_routine(std::string_view events) {
    rate_limited_log made{1000, std::chrono::seconds{10}};
    made.routine_events_ = events;
    return made;
}

bool rate_limited_log::admits(time_point now) {
    summarize(now);
    if (now - interval_start_ >= interval_) {
        interval_start_ = now;
        admitted_ = 0;
    }
    if (admitted_ < burst_) {
        ++admitted_;
        return true;
    }
    ++suppressed_;
    return false;
}

void rate_limited_log::summarize(time_point now) {
    if (suppressed_ != 0 && now - interval_start_ >= interval_) {
        if (routine_events_.empty()) {
            log(log_level::warning, "{} more suppressed", suppressed_);
        } else {
            log(log_level::info, "{} more {}", suppressed_, routine_events_);
        }
        suppressed_ = 0;
    }
}

} // namespace conclave
