#include "server/tools/maintenance/written_by.hpp"

#include "server/core/zookeeper/tree/unset_clock.hpp"
#include "server/tools/maintenance/history_archive.hpp"

#include <algorithm>
#include <filesystem>

namespace conclave::maintenance {

namespace {

bool is_by(std::int64_t written_ms, std::int64_t time_ms) {
    return written_ms <= time_ms && written_ms >= std::min(time_ms, tree::earliest_time_ms);
}

/// In one file. @return a sentence if it cannot be read
result<std::optional<zxid>, std::string>
last_in(const std::filesystem::path& file, std::int64_t time_ms) {
    auto source = open_source(file.string());
    if (!source) {
        return unexpected{source.error()};
    }
    std::optional<zxid> last;
    const auto read = read_history_archive(**source, [&](const zab::entry& next) {
        last = is_by(next.time_ms, time_ms) ? next.at : last;
        return true;
    });
    if (!read) {
        return unexpected{read.error()};
    }
    return last;
}

std::optional<zxid>
last_in(const std::filesystem::path& backup, const backup_series& of, std::int64_t time_ms) {
    for (std::size_t index = of.logs.size(); index-- > 0;) {
        const backup_log& log = of.logs[index];
        if (is_by(log.time_ms, time_ms)) {
            return log.last.at;
        }
        const std::int64_t begin_ms = index == 0 ? of.snapshot.time_ms : of.logs[index - 1].time_ms;
        const bool begins_by = is_by(begin_ms, time_ms);
        if (!begins_by && begin_ms <= log.time_ms) {
            continue; // all of it is later
        }
        const auto found = last_in(backup / log.file, time_ms);
        if (!found && begins_by) {
            return log.last.at;
        }
        if (found && *found) {
            return *found;
        }
    }
    const bool begins_by = is_by(of.snapshot.time_ms, time_ms);
    return begins_by ? std::optional{of.snapshot.at.at} : std::nullopt;
}

} // namespace

std::optional<zxid> last_written_by(const backup_directory& from, std::int64_t time_ms) {
    std::optional<zxid> last;
    const backup_series* source = nullptr; // of `last`
    for (const backup_series& each : from.manifest().series) {
        const std::optional<zxid> found = last_in(from.path(), each, time_ms);
        if (found && (found > last || !each.lags_behind(*source))) {
            last = found;
            source = &each;
        }
    }
    return last;
}

} // namespace conclave::maintenance
