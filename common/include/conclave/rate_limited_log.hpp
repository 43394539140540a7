/// Limits the rate of log lines that clients can trigger.
#pragma once

#include <conclave/log_line.hpp>

#include <chrono>
#include <cstddef>
#include <utility>

namespace conclave {

/// Logs at most `burst` lines per interval and counts the others. One line reports their number
/// after the interval. The caller passes the current time. Use it from one thread.
class rate_limited_log {
public:
    using time_point = std::chrono::steady_clock::time_point;

    explicit rate_limited_log(
        std::size_t burst = 10, std::chrono::milliseconds interval = std::chrono::seconds{1}
    )
        : burst_(burst), interval_(interval) {}

    /// For routine events, which operators expect to find one by one unless there is a flood. The
    /// summary has the level info: "12 more leases expired". `events` must outlive the result.
    [[nodiscard]] static rate_limited_log for_routine(std::string_view events);

    template <class... Arguments>
    void line(
        time_point now,
        log_level level,
        fmt::format_string<Arguments...> format,
        Arguments&&... arguments
    ) {
        if (admits(now)) {
            log(level, format, std::forward<Arguments>(arguments)...);
        }
    }

    /// Logs how many lines were suppressed, if the interval in which this happened is over.
    void summarize(time_point now);

    /// Returns true if lines were suppressed and `summarize` has not reported them yet.
    [[nodiscard]] bool has_suppressed() const { return suppressed_ != 0; }

private:
    bool admits(time_point now);

    std::size_t burst_;
    std::chrono::milliseconds interval_;
    std::string_view routine_events_;
    time_point interval_start_{};
    std::size_t admitted_ = 0;
    std::size_t suppressed_ = 0;
};

} // namespace conclave
