/// Times and numbers as Java's formatters print them for the locale en_US.
#pragma once

#include <cstdint>
#include <string>

namespace conclave::zookeeper_scripts {

/// Layouts for `java_time`, in the syntax of `strftime`.
inline constexpr const char* date_layout = "%a %b %d %H:%M:%S %Z %Y"; ///< Date.toString()
inline constexpr const char* short_layout =
    "%-m/%-d/%y, %-I:%M:%S %p %Z";                                       ///< SHORT date, LONG time
inline constexpr const char* medium_layout = "%b %-d, %Y, %-I:%M:%S %p"; ///< MEDIUM

/// The local time of `time_ms`, in milliseconds since 1970.
[[nodiscard]] std::string java_time(std::int64_t time_ms, const char* layout);

/// The result of Java's format `%#016x`: 0x and at least 14 digits.
[[nodiscard]] std::string padded_hex(std::int64_t number);

/// The result of Java's `Long.decode`: decimal, 0x and # hexadecimal, 0 octal.
/// @throws std::invalid_argument with Java's message if `text` is no number
[[nodiscard]] std::int64_t decode_long(const std::string& text);

} // namespace conclave::zookeeper_scripts
