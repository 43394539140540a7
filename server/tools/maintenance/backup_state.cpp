#include "server/tools/maintenance/backup_state.hpp"

#include "server/tools/maintenance/history_archive.hpp"
#include "server/tools/maintenance/progress.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/maintenance/times.hpp"
#include "server/tools/maintenance/written_by.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace conclave::maintenance {

namespace {

const backup_series& newest_series(const backup_manifest& in) {
    const backup_series* newest = &in.series.front();
    for (const backup_series& each : in.series) {
        newest = each.lags_behind(*newest) ? newest : &each;
    }
    return *newest;
}

/// The last zxid that the target allows; nothing if all in the backup is later.
std::optional<zxid> end_of(const backup_directory& from, const backup_target& target) {
    if (!target.time_ms) {
        return target.at.value_or(newest_series(from.manifest()).end().at);
    }
    const std::optional<zxid> by_time = last_written_by(from, *target.time_ms);
    return by_time && target.at ? std::min(by_time, target.at) : by_time;
}

/// Returns the series that comes closest to `end` without beginning after it. A later series may
/// end earlier, if its server lagged.
const backup_series* choose(const backup_manifest& from, std::optional<zxid> end) {
    const backup_series* best = nullptr;
    for (const backup_series& each : from.series) {
        if (end && each.snapshot.at.at <= *end &&
            (best == nullptr || each.end().at >= std::min(best->end().at, *end))) {
            best = &each;
        }
    }
    return best;
}

/// Builds the checkpoint that a snapshot holds, and looks whether it is what was taken.
result<void, std::string> load(
    const std::filesystem::path& file,
    const backup_snapshot& taken,
    const std::filesystem::path& checkpoint
) {
    if (auto loaded = load_snapshot(file, checkpoint); !loaded) {
        return unexpected{loaded.error().text};
    }
    const auto proved = prove_checkpoint(checkpoint);
    if (!proved || proved->digest != taken.digest) {
        return unexpected{fmt::format(
            "{}: {}",
            taken.file,
            proved ? "its digest differs from the one in backup.json" : proved.error().text
        )};
    }
    return {};
}

} // namespace

result<void, std::string> holds(const backup_directory& from, const backup_target& target) {
    const backup_series* const series = choose(from.manifest(), end_of(from, target));
    if (series != nullptr && target.at && *target.at > series->end().at) {
        const bool is_newest = series == &newest_series(from.manifest());
        return unexpected{fmt::format(
            "{} {} zxid 0x{:x} ({}){}: it does not hold the target 0x{:x}",
            from.path().string(),
            is_newest ? "ends at" : "holds no transactions after",
            series->end().at.value,
            iso_time(series->end_time_ms()),
            is_newest ? "" : " until its next snapshot",
            target.at->value
        )};
    }
    if (series != nullptr) {
        return {};
    }
    const backup_snapshot& oldest = from.manifest().series.front().snapshot;
    return unexpected{fmt::format(
        "the oldest snapshot in {} is of zxid 0x{:x} ({}), which is newer than the target. Choose "
        "a later target, or an older backup",
        from.path().string(),
        oldest.at.at.value,
        iso_time(oldest.time_ms)
    )};
}

backup_state::backup_state(std::unique_ptr<checkpoint_builder> opened)
    : opened_(std::move(opened)), replaying_(*opened_) {}

result<std::unique_ptr<backup_state>, std::string> backup_state::build(
    const backup_directory& from,
    const backup_target& target,
    const std::filesystem::path& checkpoint
) {
    const zxid end = *end_of(from, target);
    const backup_series& series = *choose(from.manifest(), end);
    if (auto loaded = load(from.path() / series.snapshot.file, series.snapshot, checkpoint);
        !loaded) {
        return unexpected{loaded.error()};
    }
    auto opened = checkpoint_builder::open(checkpoint);
    if (!opened) {
        return unexpected{opened.error()};
    }
    if (!(*opened)->history()) {
        return unexpected{fmt::format("{}: the snapshot has no zxid", series.snapshot.file)};
    }
    std::unique_ptr<backup_state> state{new backup_state{*std::move(opened)}};
    state->snapshot_file_ = series.snapshot.file;
    if (auto done = state->replay(from, series, end, target.time_ms); !done) {
        return unexpected{done.error()};
    }
    return state;
}

result<std::unique_ptr<backup_state>, std::string> backup_state::load_file(
    const std::filesystem::path& file, const std::filesystem::path& checkpoint
) {
    if (auto loaded = load_snapshot(file, checkpoint); !loaded) {
        return unexpected{loaded.error().text};
    }
    if (const auto proved = prove_checkpoint(checkpoint); !proved) {
        return unexpected{fmt::format("{}: {}", file.string(), proved.error().text)};
    }
    auto opened = checkpoint_builder::open(checkpoint);
    if (!opened) {
        return unexpected{opened.error()};
    }
    std::unique_ptr<backup_state> state{new backup_state{*std::move(opened)}};
    state->snapshot_file_ = file.string();
    return state;
}

result<core::tenant_state*, std::string>
backup_state::find_tenant(bytes_view name, bytes_view option) {
    core::applied_state& all = replaying_.state();
    if (auto* const found =
            all.find_tenant(name.empty() && !all.has_tenants() ? default_tenant : name)) {
        return found;
    }
    std::vector<bytes_view> names{default_tenant};
    names.append_range(all.listed_tenants().all() | std::views::keys);
    return unexpected{fmt::format(
        "as of zxid 0x{:x}, the backup holds these tenants: {}. Choose one with {}",
        all.last_applied().at.value,
        fmt::join(names, ", "),
        option
    )};
}

/// Applies the logs up to `end`.
result<void, std::string> backup_state::replay(
    const backup_directory& from,
    const backup_series& of,
    zxid end,
    std::optional<std::int64_t> wanted_time_ms
) {
    std::int64_t later_count = 0;
    std::int64_t known_count = 0;
    for (const backup_log& each : of.logs) {
        known_count += each.behind < end ? each.transaction_count : 0;
    }
    progress::current().begin("applying transactions", known_count, progress::unit::transactions);
    for (const backup_log& each : of.logs) {
        auto source = open_source((from.path() / each.file).string());
        if (!source) {
            return unexpected{source.error()};
        }
        std::string refused;
        bool is_behind = false;
        const auto read = read_history_archive(**source, [&](const zab::entry& next) {
            is_behind = next.at > end;
            if (is_behind) {
                return false;
            }
            later_count += wanted_time_ms && next.time_ms > *wanted_time_ms ? 1 : 0;
            if (const auto applied = replaying_.apply(next); !applied) {
                refused = applied.error();
            }
            ++replayed_count_;
            progress::current().advance(1);
            return refused.empty();
        });
        if (!read || !refused.empty()) {
            return unexpected{fmt::format("{}: {}", each.file, read ? refused : read.error())};
        }
        if (is_behind) {
            break;
        }
    }
    if (later_count > 0) {
        note_ = fmt::format(
            "{} of these transactions have a later time than the target, because a clock was "
            "ahead. If this is not the state that you need, use --to-zxid\n",
            later_count
        );
    }
    if (wanted_time_ms && end >= of.end().at && *wanted_time_ms > of.end_time_ms()) {
        note_ += fmt::format(
            fmt::runtime(
                &of == &newest_series(from.manifest())
                    ? "the backup ends at zxid 0x{:x} ({}), before the target: it does not hold "
                      "later changes\n"
                    : "the backup holds no transactions after zxid 0x{:x} ({}) until its next "
                      "snapshot, which is after the target\n"
            ),
            of.end().at.value,
            iso_time(of.end_time_ms())
        );
    }
    return {};
}

} // namespace conclave::maintenance
