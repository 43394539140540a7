#include "server/tools/maintenance/examination.hpp"

#include "server/core/replica/history_row.hpp"
#include "server/disk/log/identity_file.hpp"
#include "server/disk/log/log_relocation.hpp"
#include "server/disk/log/quarantine.hpp"
#include "server/disk/store/durable_directory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace conclave::maintenance {

namespace {

using txnlog::verdict;
namespace fs = std::filesystem;

constexpr std::string_view restore_advice =
    "in an ensemble, start the server: once it meets the damage (conclave scrub makes it look), it "
    "moves the damaged state aside and fetches a new copy from the other servers. For a standalone "
    "server, read docs/repair.md, and restore its data from a backup (conclaved restore; for "
    "conclave-etcd, etcdutl snapshot restore)";

constexpr std::size_t small_file_size_max = 4096;

/// The beginning of a small file; nothing if it cannot be read.
std::optional<bytes> read_small(txnlog::file_system& files, const std::string& path) {
    auto opened = files.open(path, txnlog::open_mode::read);
    bytes buffer;
    const auto read = opened ? (*opened)->read_at(0, small_file_size_max, buffer)
                             : txnlog::io_result<bytes_view>{unexpected{opened.error()}};
    return read ? std::optional{bytes{*read}} : std::nullopt;
}

/// Only a failed read of the device says something about the data.
bool is_of_environment(std::error_code error) {
    return error && error != std::errc::io_error && error != std::errc::no_such_file_or_directory &&
           error != std::errc::is_a_directory && error != std::errc::not_a_directory;
}

std::string first_line(const bytes& text) {
    return text.substr(0, text.find('\n'));
}

/// Gathers one report. Each step looks at one thing and adds what it found.
class examiner {
public:
    examiner(txnlog::file_system& files, const data_place& where) : files_(files) {
        report_.path = txnlog::join_path(where.data_directory, "conclave");
        report_.log_path = txnlog::find_log(files, where.data_directory, where.log_directory);
        const auto old = files_.list(txnlog::join_path(where.data_directory, "version-2"));
        report_.has_zookeeper_data = old.has_value();
    }

    std::optional<directory_report> run() {
        const auto names = files_.list(report_.path);
        if (!names) {
            return std::nullopt;
        }
        look_at_names(*names);
        look_at_lock();
        if (report_.is_in_use) {
            report_.add(
                severity::warning,
                "a server works on it now: the end of the log may look incomplete, and the "
                "checkpoint was not examined",
                "stop the server to examine everything, or request /v1/status from it"
            );
        }
        look_at_identity(*names);
        if (is_of_later_version_) {
            return std::move(report_); // this version cannot tell what is damaged or missing
        }
        if (!report_.is_in_use) {
            look_at_checkpoint(*names);
        }
        look_at_log();
        if (!report_.is_in_use) {
            if (!is_of_later_version_) {
                judge_completeness();
            }
            look_at_lock();
            if (report_.is_in_use) {
                report_.add(
                    severity::warning,
                    "a server started during the examination and may have changed the files",
                    "stop the server, then run this command again"
                );
            }
        }
        return std::move(report_);
    }

private:
    void look_at_names(const std::vector<std::string>& names) {
        for (const std::string& each : names) {
            if (each.find(".damaged-") != std::string::npos) {
                report_.set_aside.push_back(each);
            }
        }
        if (!report_.set_aside.empty()) {
            report_.add(
                severity::note,
                fmt::format("{} were set aside as damaged", fmt::join(report_.set_aside, ", ")),
                fmt::format(
                    "check the disk. Delete them only once the ensemble serves all of its data. "
                    "After {} damaged states, the server does not replace another one",
                    txnlog::quarantine_count_max
                )
            );
        }
        if (const auto note = read_small(files_, txnlog::join_path(report_.path, "rebuild"))) {
            report_.rebuild_note = *note;
            report_.add(
                severity::warning,
                "this server is replacing its damaged state with a copy from the other servers",
                "start it together with the other servers; to keep the state that is here, delete "
                "the file rebuild"
            );
        }
    }

    void look_at_lock() {
        const std::string path = txnlog::join_path(report_.path, "lock");
        const auto opened = files_.open(path, txnlog::open_mode::read);
        const bool is_free = !opened || !(*opened)->try_lock();
        if (!is_free && !report_.is_in_use) {
            report_.is_in_use = true;
            report_.in_use_by = first_line(read_small(files_, path).value_or(bytes{}));
        }
    }

    void look_at_identity(const std::vector<std::string>& names) {
        const bool has_identity = std::find(names.begin(), names.end(), "identity") != names.end();
        const auto octets = read_small(files_, txnlog::join_path(report_.path, "identity"));
        const auto decoded = octets ? txnlog::decode_identity(*octets) : std::nullopt;
        if (!has_identity) {
            const bool is_unfinished = txnlog::is_first_start_unfinished(files_, report_.path);
            const bool is_new = std::all_of(names.begin(), names.end(), [&](const auto& each) {
                return each == "lock" || each == "identity.new" || each == "log-begun.new" ||
                       (each == "log-begun" && is_unfinished);
            });
            return report_.add(
                is_new ? severity::note : severity::damage,
                is_new ? "the directory is empty: no server has completed its first start here"
                       : "the file identity is missing: it names the server that owns this data",
                is_new ? "" : "restore that file from a copy: no server starts here without it"
            );
        }
        if (const auto opened =
                files_.open(txnlog::join_path(report_.path, "identity"), txnlog::open_mode::read);
            !opened && is_of_environment(opened.error())) {
            return add_unverified("the file identity", opened.error().message());
        }
        if (!decoded) {
            return report_.add(
                severity::damage,
                "the file identity is damaged or not readable",
                bytes{restore_advice}
            );
        }
        report_.format_version = decoded->version;
        if (decoded->version > txnlog::data_format_version) {
            return add_later_version(fmt::format(
                "it has data format {} of a later version; this version supports up to {}",
                decoded->version,
                txnlog::data_format_version
            ));
        }
        identity_ = decoded->identity;
        report_.cluster = fmt::format("{:02x}", fmt::join(identity_->cluster, ""));
        report_.storage = fmt::format("{:02x}", fmt::join(identity_->storage, ""));
    }

    /// A received snapshot replaces the checkpoint if the log continues after it
    /// (docs/formats/snapshot.md).
    void look_at_checkpoint(const std::vector<std::string>& names) {
        const auto has = [&](std::string_view name) {
            return std::find(names.begin(), names.end(), name) != names.end();
        };
        if (has("incoming")) {
            const fs::path incoming = txnlog::join_path(report_.path, "incoming");
            const auto base = newest_base(files_, report_.log_path);
            auto facts = examine_checkpoint(incoming);
            const auto row = facts ? replica::decode_history_row(facts->history_row) : std::nullopt;
            if (row && base && row->applied.at == base->at) {
                report_.add(
                    severity::note,
                    "a snapshot from another server was received: the next start installs it"
                );
                return take_checkpoint(incoming, *facts);
            }
            report_.add(
                severity::note,
                "a snapshot from another server was received, but not confirmed in the log: the "
                "next start deletes it"
            );
        }
        if (!has("checkpoint")) {
            return;
        }
        const fs::path directory = txnlog::join_path(report_.path, "checkpoint");
        const auto facts = examine_checkpoint(directory);
        if (!facts) {
            report_.checkpoint_path = directory.string();
            if (!facts.error().is_damage) {
                return add_unverified("the checkpoint", facts.error().text);
            }
            return report_.add(
                severity::damage,
                "the checkpoint cannot be used: " + facts.error().text,
                bytes{restore_advice}
            );
        }
        take_checkpoint(directory, *facts);
    }

    void add_unverified(std::string_view part, const std::string& reason) {
        const bool is_denied = reason.find(std::generic_category().message(EACCES)) != bytes::npos;
        report_.add(
            severity::unverified,
            fmt::format("{} could not be examined: {}", part, reason),
            is_denied ? "run this command as the user of the server, who must own that file"
                      : "this is no sign of damage: remove the cause, and run this command again"
        );
    }

    void add_later_version(std::string what) {
        is_of_later_version_ = true;
        report_.add(severity::damage, std::move(what), "use that version; nothing here is damaged");
    }

    void take_checkpoint(const fs::path& directory, const checkpoint_facts& facts) {
        if (!facts.later_version.empty()) {
            report_.checkpoint_path = directory.string();
            return add_later_version(facts.later_version);
        }
        report_.checkpoint_path = directory.string();
        report_.checkpoint = facts;
        if (!facts.damage.empty()) {
            const std::string lead = "the checkpoint is damaged: ";
            report_.add(
                severity::damage,
                facts.damage.starts_with(lead) ? facts.damage : lead + facts.damage,
                bytes{restore_advice}
            );
        }
    }

    void look_at_log() {
        log_question about;
        about.directory = report_.log_path;
        if (identity_) {
            about.storage = identity_->storage;
        }
        const auto row = report_.checkpoint
                             ? replica::decode_history_row(report_.checkpoint->history_row)
                             : std::nullopt;
        if (row) {
            about.checkpoint = row->applied;
            about.checkpoint_time_ms = row->time_ms;
        }
        report_.log = examine_log(files_, about);
        const bool is_read = report_.checkpoint && report_.checkpoint->damage.empty();
        if (!row && !is_read && !report_.checkpoint_path.empty()) {
            report_.log->wanted = report_.log->whole;
            report_.add(
                severity::note,
                "it was not checked whether the log reaches back to the checkpoint, whose zxid is "
                "unknown"
            );
        }
        if (!report_.is_in_use) {
            judge_log(*report_.log, row.has_value());
        }
    }

    void judge_log(const log_facts& found, bool has_checkpoint) {
        const verdict needed = found.wanted.outcome;
        if (needed == verdict::torn_tail) {
            report_.add(
                severity::note,
                "the end of the log was written and never synced: " + found.wanted.explanation,
                "nothing to do: the next start removes it"
            );
        } else if (needed == verdict::newer_format) {
            add_later_version(found.wanted.explanation);
        } else if (is_of_environment(found.wanted.error)) {
            add_unverified("the log", found.wanted.explanation);
        } else if (needed == verdict::foreign) {
            report_.add(severity::damage, found.wanted.explanation);
        } else if (needed != verdict::clean) {
            report_.add(severity::damage, found.wanted.explanation, bytes{restore_advice});
        } else if (!found.contradiction.empty() && has_checkpoint) {
            report_.add(
                severity::damage,
                "the log contradicts itself or the checkpoint: " + found.contradiction,
                bytes{restore_advice}
            );
        }
        const bool only_old = needed == verdict::clean || needed == verdict::torn_tail;
        const verdict all = found.whole.outcome;
        if (only_old && all != verdict::clean && all != verdict::torn_tail &&
            !is_of_environment(found.whole.error)) {
            // The advice at the end of the explanation is for damage that prevents a start.
            const std::string& explanation = found.whole.explanation;
            report_.add(
                severity::warning,
                fmt::format(
                    "a part of the log that the checkpoint holds already is damaged: {}",
                    explanation.substr(0, explanation.rfind("; the log was not changed"))
                ),
                "check the disk; the server starts, and followers that need this part get a "
                "snapshot instead"
            );
        }
    }

    /// Looks for missing parts: the log, the checkpoint, or the end of the log.
    void judge_completeness() {
        if (!identity_ || report_.log->wanted.outcome == verdict::foreign ||
            is_of_environment(report_.log->wanted.error)) {
            return;
        }
        const bool has_log = report_.log && !report_.log->whole.segments.empty();
        const auto row = report_.checkpoint
                             ? replica::decode_history_row(report_.checkpoint->history_row)
                             : std::nullopt;
        const zxid applied = row ? row->applied.at.at : zxid{};
        if (!has_log) {
            const std::string elsewhere = txnlog::find_log_elsewhere(
                files_, {report_.path, report_.log_path, identity_->storage}
            );
            if (!elsewhere.empty()) {
                return report_.add(
                    severity::damage,
                    fmt::format("the transaction log is not here, but in {}", elsewhere),
                    "set dataLogDir as it was at the last start, or move the log here"
                );
            }
        }
        if (!has_log &&
            (applied > zxid{} || txnlog::was_log_begun(files_, report_.path, identity_->storage))) {
            return report_.add(
                severity::damage,
                applied > zxid{}
                    ? "the transaction log is missing, although the checkpoint holds transactions"
                    : "the transaction log is missing",
                fmt::format(
                    "if {} is on a volume that is not mounted, mount it. Otherwise, {}",
                    report_.log_path,
                    restore_advice
                )
            );
        }
        if (!has_log && report_.checkpoint_path.empty() && !report_.rebuild_note &&
            !txnlog::is_first_start_unfinished(files_, report_.path)) {
            return report_.add(
                severity::damage,
                "the checkpoint and the transaction log are missing",
                store::has_unfinished_import(report_.path)
                    ? "an import, restore or mirror is still running or was killed: let it finish, "
                      "or remove the directory and repeat it"
                    : "restore them from a copy; or, if the first start of this server was "
                      "interrupted, move the directory away and start again"
            );
        }
        if (has_log && report_.log->wanted.highest_zxid < applied) {
            report_.add(
                severity::damage,
                fmt::format(
                    "the log ends at zxid 0x{:x}, before the checkpoint (0x{:x})",
                    report_.log->wanted.highest_zxid.value,
                    applied.value
                ),
                bytes{restore_advice}
            );
        }
    }

    txnlog::file_system& files_;
    directory_report report_;
    std::optional<txnlog::data_identity> identity_;
    bool is_of_later_version_ = false;
};

} // namespace

std::string_view name(severity of) {
    switch (of) {
    case severity::note:
        return "note";
    case severity::warning:
        return "warning";
    case severity::unverified:
        return "not verified";
    case severity::damage:
        return "damage";
    }
    return "unknown";
}

void directory_report::add(severity level, std::string what, std::string advice) {
    findings.push_back({level, std::move(what), std::move(advice)});
}

bool directory_report::has(severity level) const {
    return std::ranges::count(findings, level, &finding::level) != 0;
}

std::optional<directory_report> examine(txnlog::file_system& files, const data_place& where) {
    return examiner{files, where}.run();
}

} // namespace conclave::maintenance
