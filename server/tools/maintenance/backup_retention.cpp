#include "server/tools/maintenance/backup_retention.hpp"

#include <conclave/text.hpp>

#include <algorithm>

namespace conclave::maintenance {

namespace {

constexpr std::int64_t day_ms = 86'400'000;

/// The name of a snapshot tells when it was taken. Its own time stands still while no client
/// writes.
std::int64_t day_of(const backup_series& series) {
    const std::string_view file = series.snapshot.file;
    const auto taken_ms = text::to_number<std::int64_t>(file.substr(file.find('-') + 1));
    return taken_ms.value_or(series.snapshot.time_ms) / day_ms;
}

} // namespace

std::vector<std::size_t> expired_series(const backup_manifest& in, std::size_t count) {
    std::vector<std::size_t> expired;
    std::size_t later_day_count = 0;
    for (std::size_t place = in.series.size(); place-- > 0;) {
        const bool begins_day =
            place == 0 || day_of(in.series[place - 1]) != day_of(in.series[place]);
        if (in.series.size() - place > count && (!begins_day || later_day_count >= count)) {
            expired.push_back(place);
        }
        later_day_count += begins_day ? 1 : 0;
    }
    std::ranges::reverse(expired);
    return expired;
}

bool is_snapshot_due(const backup_manifest& in, std::int64_t now_ms) {
    constexpr std::int64_t small_series_bytes = std::int64_t{256} << 20;
    const backup_series& last = in.series.back();
    std::int64_t log_bytes = 0;
    for (const backup_log& each : last.logs) {
        log_bytes += each.size_bytes;
    }
    return day_of(last) != now_ms / day_ms ||
           log_bytes > std::max(last.snapshot.size_bytes, small_series_bytes);
}

} // namespace conclave::maintenance
