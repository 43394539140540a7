#include "server/tools/maintenance/times.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ctime>

namespace conclave::maintenance {

std::string iso_time(std::int64_t time_ms) {
    using namespace std::chrono;
    const sys_time<milliseconds> at{milliseconds{time_ms}};
    const auto day = floor<days>(at);
    const year_month_day date{day};
    const hh_mm_ss time{at - day};
    return fmt::format(
        "{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z",
        static_cast<int>(date.year()),
        static_cast<unsigned>(date.month()),
        static_cast<unsigned>(date.day()),
        time.hours().count(),
        time.minutes().count(),
        time.seconds().count(),
        time.subseconds().count()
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
