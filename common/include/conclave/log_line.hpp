/// Logging. The library formats each line and passes it to one sink. The server sets a sink that
/// prints the lines, and tests set one that collects the lines. Without a sink, as in a program
/// that only links the client library, nothing is printed.
///
/// A line reports an event in the past tense, with fields: `session expired id=0x1f idle_ms=30012`.
#pragma once

#include <fmt/format.h>

#include <string_view>
#include <utility>

namespace conclave {

enum class log_level {
    debug,   ///< an event in the life of a request
    info,    ///< an event in the life of the server
    warning, ///< will become an error unless an operator acts
    error,   ///< an operator must act
};

using log_sink = void (*)(log_level, std::string_view line);

/// Sets the function that receives the lines (null: none) and the lowest level that is formatted.
/// Thread-safe.
void set_log_sink(log_sink sink, log_level lowest) noexcept;

/// Returns true if a line of this level would reach the sink. Thread-safe.
[[nodiscard]] bool log_enabled(log_level level) noexcept;

/// Passes a formatted line to the sink. Thread-safe if the sink is.
void log_line(log_level level, std::string_view line);

template <class... Arguments>
void log(log_level level, fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    if (log_enabled(level)) {
        log_line(level, fmt::format(format, std::forward<Arguments>(arguments)...));
    }
}

} // namespace conclave
