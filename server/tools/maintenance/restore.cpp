#include "server/tools/maintenance/restore.hpp"

#include "server/core/rows/corrupt_state.hpp"
#include "server/core/zab/clock_epoch.hpp"
#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/maintenance/times.hpp"

#include <fmt/format.h>

#include <chrono>
#include <functional>
#include <limits>
#include <memory>

namespace conclave::maintenance {

namespace {

/// Moves to the end of the epoch, where no ensemble has an entry, so that no server that was not
/// restored takes the data for its own. Servers that restore the same state get the same place.
replica::history_row moved_on(replica::history_row row, const rows::digest& sum, epoch last) {
    zab::entry place;
    place.at = zxid{last, std::numeric_limits<std::uint32_t>::max()};
    place.previous = row.applied.at.at;
    place.time_ms = row.time_ms;
    jute::writer{place.body}(sum.high, sum.low);
    place.chain = zab::chain_after(row.applied.at.chain, place);
    row.applied.at = place.where();
    row.applied.epochs = {place.where()};
    row.applied.epochs_are_cut = true;
    // The disks that the members were known by are gone: the servers that start with this found
    // their ensemble anew, as their configuration names it.
    row.applied.members = {};
    row.awaits_jump = true;
    return row;
}

/// Returns the epoch in which the restored data end. The first leader takes its epoch from the
/// clock, so a clock that is behind the backup could repeat zxids.
result<epoch, std::string>
last_epoch(const replica::history_row& restored, std::optional<std::uint32_t> skipped_count) {
    using namespace std::chrono;
    const epoch reached = restored.applied.at.at.in_epoch();
    constexpr std::int64_t skew_ms_max = 60'000;
    const std::int64_t now_ms = system_clock::now().time_since_epoch() / 1ms;
    const std::int64_t last = std::int64_t{reached.value} + skipped_count.value_or(0);
    if (skipped_count && last > zab::clock_epoch_max) {
        return unexpected{fmt::format(
            "--epochs {} leaves too few epochs for elections: use a smaller value, or omit it",
            *skipped_count
        )};
    }
    if (now_ms + skew_ms_max >= restored.time_ms && zab::epoch_at(now_ms) != epoch{}) {
        return reached; // an epoch ahead of the clock would make a later restore go back
    }
    if (!skipped_count) {
        return unexpected{fmt::format(
            "the clock of this machine shows {}, and the backup is of {}. New zxids and revisions "
            "follow from the clock, so they could repeat earlier ones. Set the clock. If the time "
            "of the backup is wrong instead, pass --epochs 1048576 on every server",
            iso_time(now_ms),
            iso_time(restored.time_ms)
        )};
    }
    return epoch{static_cast<std::uint32_t>(last)};
}

using state_builder = std::function<
    result<std::unique_ptr<backup_state>, std::string>(const std::filesystem::path& checkpoint)>;

/// The state is closed when this returns.
result<restore_report, std::string> write_checkpoint(
    const state_builder& build, const std::filesystem::path& at, const restore_target& target
) {
    const auto built = build(at);
    if (!built) {
        return unexpected{built.error()};
    }
    backup_state& from = **built;
    const core::applied_state& state = from.state();
    const auto last = last_epoch(state.history(), target.epochs_passed_over);
    if (!last) {
        return unexpected{last.error()};
    }
    const rows::digest sum = state.digest();
    const replica::history_row row = moved_on(state.history(), sum, *last);
    restore_report report;
    report.snapshot = from.snapshot_file();
    report.replayed_count = from.replayed_count();
    report.restored = state.last_applied().at;
    report.time_ms = state.history().time_ms;
    report.goes_on_behind = row.applied.at.at;
    report.digest = digest_text(sum.high, sum.low);
    state.for_each_tenant([&](const core::tenant_state& each) {
        report.node_count += each.znodes.nodes().node_count() - 1;
        report.key_count += each.keys.key_count();
    });
    report.note = from.note();
    if (auto saved = from.save(row); !saved) {
        return unexpected{saved.error()};
    }
    return report;
}

result<restore_report, std::string> restore_from(
    txnlog::file_system& files,
    const state_builder& build,
    const data_place& into,
    const restore_target& target
) {
    auto begun = founding::begin(files, into);
    if (!begun) {
        return unexpected{begun.error()};
    }
    try {
        auto report = write_checkpoint(build, (*begun)->checkpoint_path(), target);
        if (!report) {
            return report;
        }
        const zxid last = report->goes_on_behind;
        if (auto done = (*begun)->finish(last, last.in_epoch()); !done) {
            return unexpected{done.error()};
        }
        return report;
    } catch (const rows::corrupt_state& problem) {
        return unexpected{std::string{problem.what()}};
    }
}

} // namespace

result<restore_report, std::string> restore_backup(
    txnlog::file_system& files,
    const std::filesystem::path& backup,
    const data_place& into,
    const restore_target& target
) {
    if (std::error_code failed; std::filesystem::is_regular_file(backup, failed)) {
        const auto load = [&](const std::filesystem::path& checkpoint) {
            return backup_state::load_file(backup, checkpoint);
        };
        return restore_from(files, load, into, target);
    }
    const auto opened = backup_directory::open(backup, backup_directory::purpose::reading);
    if (!opened) {
        return unexpected{opened.error()};
    }
    if (const auto held = holds(*opened, target); !held) {
        return unexpected{held.error()};
    }
    const auto build = [&](const std::filesystem::path& checkpoint) {
        return backup_state::build(*opened, target, checkpoint);
    };
    return restore_from(files, build, into, target);
}

std::string to_text(const restore_report& report) {
    return fmt::format(
        "restored {} as of zxid 0x{:x} ({}), from {} and {} transactions behind it\n"
        "digest {}\n"
        "new zxids start after 0x{:x}: every server that is restored with this one must print the "
        "same value\n"
        "{}",
        count_text(report.node_count, report.key_count),
        report.restored.value,
        iso_time(report.time_ms),
        report.snapshot,
        report.replayed_count,
        report.digest,
        report.goes_on_behind.value,
        report.note
    );
}

} // namespace conclave::maintenance
