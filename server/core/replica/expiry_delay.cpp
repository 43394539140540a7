#include "server/core/replica/expiry_delay.hpp"

#include <algorithm>

namespace conclave::replica {

void expiry_delay::on_tick(time_point due, time_point now) {
    if (ticked_at_ != time_point{}) {
        postpone(now - std::max(due, ticked_at_), now);
    }
    ticked_at_ = now;
}

void expiry_delay::on_input(bool is_blocked, time_point now) {
    if (is_blocked) {
        blocked_since_ = blocked_since_.value_or(now);
    } else if (blocked_since_) {
        postpone(now - *blocked_since_, now);
        blocked_since_.reset();
    }
}

void expiry_delay::on_progress(zxid applied, time_point now) {
    constexpr std::chrono::seconds interval{1};
    constexpr time_point credit_max = std::chrono::seconds{3};
    if (marks_.empty()) {
        marks_.push_back({now, {}});
    }
    const progress_mark last = marks_.back();
    if (now - last.at < interval || (blocked_since_ && applied == applied_)) {
        return;
    }
    applied_ = applied;
    marks_.push_back({now, last.worked + std::min(now - last.at, credit_max)});
    while (marks_.back().worked - marks_.front().worked > timeout_max_) {
        overdue_until_ = marks_.front().at;
        marks_.pop_front();
    }
}

/// The server could not read for that long: what clients sent in the meantime is still to be read.
void expiry_delay::postpone(time_point unread, time_point now) {
    constexpr std::chrono::milliseconds tolerated{500};
    if (unread > tolerated) {
        none_before_ = std::max(none_before_, now + std::min<time_point>(unread, timeout_max_));
    }
}

} // namespace conclave::replica
