#include "server/daemon/log_output.hpp"

#include "server/core/replica/containment.hpp"
#include "server/daemon/service_manager.hpp"

#include <conclave/rate_limited_log.hpp>

#include <fmt/chrono.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <mutex>
#include <unistd.h>

#include "conclave/text.hpp"

namespace conclave {

namespace {

/// Returns the local time, such as 2026-11-27T21:15:03.250+01:00.
std::string time_text() {
    using namespace std::chrono;
    const auto now = system_clock::now();
    const std::time_t whole_seconds = system_clock::to_time_t(now);
    std::tm parts{};
    ::localtime_r(&whole_seconds, &parts);
    const hh_mm_ss offset{seconds{parts.tm_gmtoff}};
    return fmt::format(
        "{:%Y-%m-%dT%H:%M:%S}.{:03}{}{:02}:{:02}",
        parts,
        (now.time_since_epoch() % seconds{1}) / milliseconds{1},
        offset.is_negative() ? '-' : '+',
        offset.hours().count(),
        offset.minutes().count()
    );
}

std::string level_text(log_level level) {
    constexpr std::array<std::string_view, 4> names{"debug", "info", "warning", "error"};
    constexpr std::array<std::string_view, 4> colours{"36", "32", "33;1", "31;1"};
    static const bool has_colours = [] {
        const char* const terminal = std::getenv("TERM");
        return ::isatty(STDERR_FILENO) == 1 && terminal != nullptr &&
               std::string_view{terminal} != "dumb";
    }();
    const auto index = static_cast<std::size_t>(level);
    return has_colours ? fmt::format("\x1b[{}m{}\x1b[m", colours.at(index), names.at(index))
                       : std::string{names.at(index)};
}

void print(log_level level, std::string_view line) {
    write_log_line(
        STDERR_FILENO,
        level,
        fmt::format("{} {} {}\n", time_text(), level_text(level), text::without_controls(line))
    );
}

/// The mutex is taken only after an exception, on whichever thread has contained it.
void log_contained(std::string_view activity, std::string_view reason) {
    static std::mutex mutex;
    static rate_limited_log limited;
    const std::lock_guard lock{mutex};
    limited.line(
        std::chrono::steady_clock::now(),
        log_level::error,
        "internal error while {}: {}. The server ends this request or connection and continues; "
        "please report this",
        activity,
        text::printable(reason)
    );
}

} // namespace

/// A pipe may take a long line in parts, so the mutex keeps the lines of threads apart.
void write_log_line(int descriptor, log_level level, std::string_view line) {
    static std::mutex mutex;
    const std::string whole = fmt::format("{}{}", journal_priority(descriptor, level), line);
    const std::lock_guard lock{mutex};
    for (std::string_view rest = whole; !rest.empty();) {
        const ssize_t size = ::write(descriptor, rest.data(), rest.size());
        if (size > 0) {
            rest.remove_prefix(static_cast<std::size_t>(size));
        } else if (size == 0 || errno != EINTR) {
            return;
        }
    }
}

void print_log_lines(log_level lowest) {
    set_log_sink(&print, lowest);
    set_containment_sink(&log_contained);
}

} // namespace conclave
