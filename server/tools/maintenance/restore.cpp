#include "server/tools/maintenance/restore.hpp"

#include "server/core/rows/corrupt_state.hpp"
#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/restore_record.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/maintenance/times.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace conclave::maintenance {

namespace {

/// A place in the history behind everything that was ever told to a client. Derived from the state
/// and the epoch alone: servers that restore the same come to the same.
replica::history_row moved_on(replica::history_row row, const rows::digest& sum, epoch next) {
    zab::entry place;
    place.at = zxid{next, 0};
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
    return row;
}

/// The revisions that no etcd client may have seen yet begin so far after the restored one. Further
/// restores of a backup continue in later epochs, and so after the revisions of earlier ones.
std::int64_t revisions_passed_over(epoch restored, epoch next) {
    // The earlier restore may have had a target some epochs before this one.
    const std::uint32_t restore_count =
        (next.value - restored.value + epochs_per_restore / 2) / epochs_per_restore;
    return revisions_per_restore * std::max(restore_count, std::uint32_t{1});
}

epoch newest_epoch(const backup_manifest& of) {
    epoch newest;
    for (const backup_series& each : of.series) {
        newest = std::max(newest, each.end().at.in_epoch());
    }
    return newest;
}

/// Moves the state from its place in the backup to the one where the servers continue. Clients see
/// greater zxids and revisions than ever before.
result<restore_report, std::string> move_on(backup_state& from, epoch next) {
    const core::applied_state& state = from.state();
    from.skip_revisions(revisions_passed_over(state.last_applied().at.in_epoch(), next));
    const rows::digest sum = state.digest();
    const replica::history_row row = moved_on(state.history(), sum, next);
    restore_report report;
    report.snapshot = from.snapshot_file();
    report.replayed_count = from.replayed_count();
    report.restored = state.last_applied().at;
    report.time_ms = state.history().time_ms;
    report.goes_on_behind = row.applied.at.at;
    report.digest = digest_text(sum.high, sum.low);
    report.node_count = state.nodes().node_count() - 1;
    report.key_count = state.keys().key_count();
    report.note = from.note();
    if (auto saved = from.save(row); !saved) {
        return unexpected{saved.error()};
    }
    return report;
}

/// The directory of a backup, or a single snapshot.
struct restore_source {
    std::filesystem::path record_directory;
    epoch newest; ///< may be lower than that of the restored state
    std::function<
        result<std::unique_ptr<backup_state>, std::string>(const std::filesystem::path& checkpoint)>
        build;
};

/// Builds the state in a founded directory and finishes that, at a place that is remembered.
class restoration {
public:
    restoration(const restore_source& from, const data_place& into, const restore_target& target)
        : from_(from), into_(data_directory_name(into.data_directory)), target_(target) {}

    result<restore_report, std::string> run(founding& into) {
        auto report = build(into.checkpoint_path());
        if (!report) {
            return report;
        }
        const zxid behind = report->goes_on_behind;
        if (auto noted = remember(*report); !noted) {
            return unexpected{noted.error()};
        }
        if (auto done = into.finish(behind, behind.in_epoch()); !done) {
            if (record_) {
                record_->take_back();
            }
            return unexpected{done.error()};
        }
        return report;
    }

private:
    /// The state is closed when this returns.
    result<restore_report, std::string> build(const std::filesystem::path& checkpoint) {
        const auto state = from_.build(checkpoint);
        if (!state) {
            return unexpected{state.error()};
        }
        const auto next = choose_epoch((*state)->state().last_applied().at);
        return next ? move_on(**state, *next)
                    : result<restore_report, std::string>{unexpected{next.error()}};
    }

    /// The record stays open, and locked, until the restore is over.
    result<epoch, std::string> choose_epoch(zxid restored) {
        std::error_code ignored; // opening the record reports it
        std::filesystem::create_directory(from_.record_directory, ignored);
        if (auto opened = restore_record::open(from_.record_directory)) {
            record_.emplace(*std::move(opened));
        } else if (opened.error().is_of_later_version) {
            return unexpected{opened.error().text};
        } else {
            forgotten_ = opened.error().text;
        }
        if (!record_ && !target_.epochs_passed_over) {
            return unexpected{unremembered()};
        }
        return next_epoch(
            record_ ? record_->all() : std::vector<restored_once>{},
            restored,
            from_.newest,
            into_,
            target_.epochs_passed_over
        );
    }

    result<void, std::string> remember(restore_report& report) {
        if (record_) {
            const auto noted = record_->add(report.restored, report.goes_on_behind, into_);
            forgotten_ = noted ? "" : noted.error();
        }
        if (!forgotten_.empty() && !target_.epochs_passed_over) {
            return unexpected{unremembered()};
        }
        if (!forgotten_.empty()) {
            report.note += fmt::format(
                "the backup does not remember this restore: {}. The next restore from this backup "
                "needs a larger --epochs\n",
                forgotten_
            );
        }
        return {};
    }

    [[nodiscard]] std::string unremembered() const {
        return fmt::format(
            "cannot record this restore in the backup: {}. Without the record, a later restore "
            "could reuse zxids that clients have seen. Make the directory of the backup writable, "
            "or say --epochs, with the same value on all servers: 1048576 for the first restore "
            "from a backup, 2097152 for the second, and so on",
            forgotten_
        );
    }

    const restore_source& from_;
    const std::string into_;
    const restore_target& target_;
    std::optional<restore_record> record_;
    std::string forgotten_; ///< why there is no record
};

result<restore_report, std::string> restore_from(
    txnlog::file_system& files,
    const restore_source& from,
    const data_place& into,
    const restore_target& target
) {
    auto begun = founding::begin(files, into);
    if (!begun) {
        return unexpected{begun.error()};
    }
    try {
        return restoration{from, into, target}.run(**begun);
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
        return restore_from(files, {backup.string() + ".restores", {}, load}, into, target);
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
    return restore_from(
        files, {opened->path(), newest_epoch(opened->manifest()), build}, into, target
    );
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
