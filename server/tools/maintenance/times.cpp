#include "server/tools/maintenance/times.hpp"

#include <conclave/text.hpp>

#include <fmt/chrono.h>

#include <algorithm>
#include <chrono>
#include <ctime>

namespace conclave::maintenance {

std::string iso_time(std::int64_t time_ms) {
    using namespace std::chrono;
    const milliseconds at{time_ms};
    const auto whole = floor<seconds>(at);
    return fmt::format(
        "{:%Y-%m-%dT%T}.{:03}Z", fmt::gmtime(std::time_t{whole.count()}), (at % 1s + 1s) % 1s / 1ms
    );
}

std::optional<std::int64_t> parse_time(std::string_view text) {
    if (const auto plain = text::to_number<std::int64_t>(text)) {
        return plain;
    }
    if (!text.ends_with('Z') || text.ends_with(".Z")) {
        return std::nullopt;
    }
    constexpr std::size_t seconds_end = std::string_view{"2026-11-27T20:15:03"}.size();
    constexpr std::size_t milliseconds_end = seconds_end + std::string_view{".250"}.size();
    std::string whole{text.substr(0, text.size() - 1)};
    if (whole.size() == seconds_end) {
        whole += '.';
    }
    whole.resize(std::max(whole.size(), milliseconds_end), '0');
    whole += 'Z';
    std::tm fields{};
    const char* const parsed = ::strptime(whole.c_str(), "%Y-%m-%dT%H:%M:%S", &fields);
    const auto milliseconds = text::to_number<int>(whole.substr(seconds_end + 1, 3));
    if (parsed == nullptr || !milliseconds) {
        return std::nullopt;
    }
    const std::int64_t time_ms = std::int64_t{::timegm(&fields)} * 1000 + *milliseconds;
    // strptime takes more forms than this one, and dates that do not exist.
    return iso_time(time_ms) == whole ? std::optional{time_ms} : std::nullopt;
}

} // namespace conclave::maintenance
