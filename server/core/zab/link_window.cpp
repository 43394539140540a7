#include "server/core/zab/link_window.hpp"

#include <algorithm>
#include <utility>

namespace conclave::zab {

link_window::mark link_window::note_sent(std::size_t size, time_point now) {
    sent_ += size;
    return {sent_, sent_ - confirmed_, now};
}

void link_window::note_round(round named, time_point now) {
    const bool is_new = std::exchange(named_, named) < named;
    if (is_new && (rounds_.empty() || rounds_.back().second.end < sent_)) {
        rounds_.emplace_back(named, note_sent(0, now));
    }
}

void link_window::on_answer(round heard, time_point now) {
    std::optional<mark> newest;
    for (; !rounds_.empty() && rounds_.front().first <= heard; rounds_.pop_front()) {
        newest = rounds_.front().second;
    }
    if (!newest) {
        return;
    }
    const std::chrono::nanoseconds delay = now - newest->sent_at;
    delay_min_ = std::min(delay_min_.value_or(delay), delay);
    if (size_ == size_min_ && newest->unconfirmed_size <= 2 * size_min_) {
        // So few bytes do not explain a long delay: the way has become longer.
        delay_min_ = std::max(*delay_min_, delay - queue_time_ / 2);
    }
    const std::size_t carried = estimate(*newest, delay);
    const bool is_late = delay > *delay_min_ + queue_time_;
    size_ = is_late ? std::clamp(carried, size_min_, size_) : std::max(size_, carried);
    confirmed_ = std::max(confirmed_, newest->end);
}

void link_window::on_durable(const mark& reached, time_point now) {
    size_ = std::max(size_, estimate(reached, now - reached.sent_at));
    confirmed_ = std::max(confirmed_, reached.end);
}

std::size_t link_window::estimate(const mark& of, std::chrono::nanoseconds delay) const {
    constexpr double growth_max = 2;
    const std::chrono::duration<double> allowed = delay_min_.value_or(time_point{}) + queue_time_;
    const double factor = delay.count() > 0 ? std::min(allowed / delay, growth_max) : growth_max;
    return static_cast<std::size_t>(static_cast<double>(of.unconfirmed_size) * factor);
}

} // namespace conclave::zab
