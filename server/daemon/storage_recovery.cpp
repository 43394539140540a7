/// The recovery of a `storage` at the start: reads the log, checks that nothing is missing and
/// removes a torn end.
#include "server/core/rows/corrupt_state.hpp"
#include "server/daemon/damaged_state.hpp"
#include "server/daemon/history_copy.hpp"
#include "server/daemon/storage.hpp"
#include "server/disk/log/log_relocation.hpp"
#include "server/disk/log/recovery.hpp"
#include "server/disk/log/segment_format.hpp"

#include <fmt/format.h>

#include <stdexcept>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave {

namespace {

/// True if the log is corrupt or a part of it is missing; false if the configuration leads to
/// another log, a later version wrote it, or its files cannot be opened.
bool is_damage(const txnlog::recovery_report& report) {
    return report.outcome == txnlog::verdict::corrupt ||
           report.outcome == txnlog::verdict::missing_segment;
}

} // namespace

void storage::recover_into(core::server& server, storage_reports reports) {
    if (is_witness()) {
        return start_log(replay_log(server), std::move(reports));
    }
    // The replay has pages fetched ahead too, but nothing waits aside for them.
    use_fetcher([] {});
    txnlog::recovery_report report;
    try {
        report = replay_log(server);
    } catch (const damaged_state& problem) {
        if (!has_gone_back_ || configured_.members.servers.size() < 2) {
            throw;
        }
        // The log may be complete for the newer checkpoint, and then the server keeps its vote.
        throw rows::corrupt_state{fmt::format(
            "checkpoint {} has lost its newest commits: {}",
            checkpoint_path().string(),
            problem.what()
        )};
    }
    write_history_copy(checkpoint_path(), history_row());
    prepare_upkeep();
    start_log(report, std::move(reports));
    use_fetcher(reports_.fetched);
    checkpoints_ =
        std::make_unique<store::checkpoint_thread>(*store_, log_activity_, upkeep_.get());
}

txnlog::recovery_report storage::replay_log(core::server& server) {
    const auto started = std::chrono::steady_clock::now();
    const zxid checkpoint = server.last_applied();
    log_needed_from_ = checkpoint;
    txnlog::recovery_report report = read_log(server);
    if (report.outcome == txnlog::verdict::foreign &&
        txnlog::holds_earlier_log(files_, directory_->log_path(), identity())) {
        throw damaged_state{fmt::format(
            "the transaction log in {} is from before this server was last rebuilt. If its volume "
            "was not mounted then, the newer log lies below the mount point. Move that one here",
            directory_->log_path()
        )};
    }
    if (is_damage(report)) {
        throw damaged_state{report.explanation};
    }
    if (report.outcome != txnlog::verdict::clean && report.outcome != txnlog::verdict::torn_tail) {
        throw std::runtime_error{report.explanation};
    }
    check_completeness(report, server);
    if (report.outcome == txnlog::verdict::torn_tail) {
        log(log_level::warning, "the unsynced end of the log is cut off: {}", report.explanation);
        if (const std::error_code error =
                txnlog::repair_tail(files_, directory_->log_path(), report);
            error) {
            throw std::runtime_error{fmt::format(
                "cannot repair the end of the log in {}: {}",
                directory_->log_path(),
                error.message()
            )};
        }
    }
    if (server.has_history()) {
        directory_->end_quarantine(files_);
    }
    log(log_level::info,
        "recovered checkpoint=0x{:x} replayed_transactions={} log_segments={} took_ms={}",
        checkpoint.value,
        replayed_count_,
        report.segments.size() - report.first_read,
        (std::chrono::steady_clock::now() - started) / std::chrono::milliseconds{1});
    return report;
}

void storage::prepare_upkeep() {
    if (upkeep_ != nullptr) {
        return;
    }
    reserve_ = std::make_unique<store::checkpoint_reserve>(
        *store_,
        segment_size_min,
        std::filesystem::path{directory_->log_path()} / txnlog::prepared_segment_name
    );
    upkeep_ = std::make_unique<store::checkpoint_upkeep>(*store_, *reserve_);
}

/// `segment`: the one that is being read. @return false if the changes must stay in memory
bool storage::commit_replayed(const rows::change_set& changes, std::uint64_t segment) {
    prepare_upkeep();
    const auto give_up = [](std::string_view reason) {
        log(log_level::warning, "the replay of the log keeps its changes in memory: {}", reason);
        return false;
    };
    constexpr std::uint64_t room_min = std::uint64_t{1} << 30U; // the log has yet to take its room
    if (reserve_->room() < room_min) {
        return give_up("the disk has less than 2 GiB free");
    }
    // A killed process may have left records unsynced, and no checkpoint may be ahead of the log.
    const auto file = files_.open(
        directory_->log_path() + "/" + txnlog::segment_name(segment), txnlog::open_mode::read
    );
    if (const std::error_code error = file ? (*file)->sync_data() : file.error()) {
        throw std::runtime_error{fmt::format(
            "cannot sync the log in {}: {}. Check the disk, then start again",
            directory_->log_path(),
            error.message()
        )};
    }
    result<void, store::store_error> written = upkeep_->commit(changes);
    if (!written && written.error().code == store::store_errc::map_full) {
        grow_map();
        written = upkeep_->commit(changes);
    }
    if (!written && written.error().code == store::store_errc::damaged) {
        throw rows::corrupt_state{written.error().text};
    }
    if (!written && written.error().is_fatal()) {
        throw std::runtime_error{written.error().text};
    }
    return written || give_up(written.error().text);
}

void storage::use_fetcher(std::function<void()> on_progress) {
    fetcher_ = std::make_unique<store::page_fetcher>(std::move(on_progress));
    store_->use(fetcher_.get());
}

txnlog::recovery_report storage::read_log(core::server& server) {
    txnlog::recovery_options options;
    options.above = server.last_applied();
    options.storage = directory_->identity().storage;
    const zxid checkpoint = server.last_applied();
    std::string contradiction;
    zab::log_record next;
    bool can_save = !is_witness(); // after a failure, each further record would try again
    const auto hand_over = [&](const txnlog::record& record, const txnlog::record_position& at) {
        if (!contradiction.empty()) {
            return;
        }
        next.type = static_cast<zab::record_type>(record.type);
        next.at = record.id;
        next.payload.assign(record.payload);
        if (next.type == zab::record_type::promise) {
            keep_newer_promise(next.payload);
        }
        replayed_count_ += next.type == zab::record_type::entry && next.at > checkpoint ? 1 : 0;
        const auto save = [&] {
            if (can_save) {
                server.save_long_replay([&](const rows::change_set& changes) {
                    can_save = commit_replayed(changes, at.segment);
                    return can_save;
                });
            }
        };
        if (const auto accepted = server.recover(next, save); !accepted) {
            contradiction = fmt::format(
                "{} (log segment {:016x}, offset {})", accepted.error(), at.segment, at.offset
            );
        }
    };
    txnlog::recovery_report report =
        txnlog::recover(files_, directory_->log_path(), options, hand_over);
    for (const txnlog::segment_info& segment : report.segments) {
        if (contradiction.empty() && !segment.head_payload.empty()) {
            const zab::log_record promise{
                zab::record_type::promise, {}, segment.head_payload, nullptr};
            if (const auto accepted = server.recover(promise); !accepted) {
                contradiction = fmt::format("{} (head of {})", accepted.error(), segment.file);
            }
            keep_newer_promise(segment.head_payload);
        }
    }
    if (!contradiction.empty()) {
        throw damaged_state{fmt::format(
            "the data directory {} is inconsistent: {}. Restore it from a backup",
            configured_.data_directory,
            contradiction
        )};
    }
    return report;
}

/// The head of the next segment repeats the newest promise, so that older segments can be removed.
/// It must therefore be the highest one in the whole log.
void storage::keep_newer_promise(bytes_view payload) {
    const auto known = zab::decode_promise(newest_promise_);
    const auto other = zab::decode_promise(payload);
    if (other && (!known || other->to >= known->to)) {
        newest_promise_ = payload;
    }
}

void storage::refuse_missing_log() const {
    throw damaged_state{fmt::format(
        "the transaction log in {} is missing, although {} had one. Put the log back, for example "
        "by mounting its volume, or restore the data directory from a backup",
        txnlog::join_path(configured_.log_directory, "conclave/log"),
        txnlog::join_path(configured_.data_directory, "conclave")
    )};
}

/// Refuses to start with a part of the data only: a file may be missing although no file is damaged
/// (B37).
void storage::check_completeness(const txnlog::recovery_report& report, const core::server& server)
    const {
    const bool has_state = server.last_applied() > zxid{};
    txnlog::posix_file_system files;
    const std::string elsewhere =
        report.segments.empty()
            ? txnlog::find_log_elsewhere(
                  files, {directory_->path(), directory_->log_path(), identity().storage}
              )
            : std::string{};
    if (!elsewhere.empty()) {
        throw std::runtime_error{fmt::format(
            "there is no transaction log in {}. The log of this server is in {}, the dataLogDir of "
            "its last start. Set dataLogDir as it was, or move the files to the new directory. For "
            "conclave-etcd, that setting is --wal-dir",
            directory_->log_path(),
            elsewhere
        )};
    }
    if (report.segments.empty() && (has_state || directory_->has_begun_log())) {
        refuse_missing_log();
    }
    if (report.segments.empty() && (is_witness() || store_->was_created()) &&
        !directory_->is_new()) {
        throw damaged_state{fmt::format(
            "{} has an identity, but its checkpoint and its log are missing. Put them back; or, if "
            "a restore or the very first start was interrupted, move the directory away",
            directory_->path()
        )};
    }
    if (report.highest_zxid < server.last_applied() && !report.segments.empty()) {
        const std::string what = fmt::format(
            "the transaction log in {} ends at zxid 0x{:x}, before the checkpoint (0x{:x}): its "
            "newest part is missing, possibly with acknowledged transactions",
            directory_->log_path(),
            report.highest_zxid.value,
            server.last_applied().value
        );
        if (configured_.force_sync) {
            throw damaged_state{
                what + ". Put it back, or restore the data directory from a backup"};
        }
        log(log_level::warning, "{} (accepted because of forceSync=no)", what);
    }
}

} // namespace conclave
