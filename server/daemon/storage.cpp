#include "server/daemon/storage.hpp"

#include "server/daemon/history_copy.hpp"
#include "server/daemon/log_output.hpp"
#include "server/daemon/remote_files.hpp"
#include "server/daemon/stop_deadline.hpp"
#include "server/daemon/storage_size.hpp"
#include "server/disk/log/quarantine.hpp"
#include "server/disk/log/read_only_files.hpp"
#include "server/disk/log/segment_files.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <conclave/assert.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <limits>
#include <random>
#include <stdexcept>
#include <unistd.h>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave {

namespace {

constexpr std::uint64_t kibibyte = 1024;
constexpr std::uint64_t mebibyte = kibibyte * kibibyte;

/// A batch of records is cut here, so that it fits any segment and no write takes long.
constexpr std::size_t batch_size_max = std::size_t{1} << 20;

std::size_t logged_size_max(const zab::log_record& record) {
    const std::size_t size =
        record.what != nullptr ? sizeof(zab::entry) + record.what->body.size() : 0;
    return txnlog::record_header_size + record.payload.size() + size;
}

/// Up to so many entries and bytes a second, the checkpoint does work that is not urgent.
constexpr double calm_entry_rate_max = 200;
constexpr double calm_byte_rate_max = 256 * kibibyte;

[[noreturn]] void stop_process(std::string_view what) {
    log(log_level::error, "stopping immediately: {}", what);
    flush_log();
    std::_Exit(EXIT_FAILURE);
}

/// The log thread and the one that submits to it both learn of a failure, and either may be first.
[[noreturn]] void stop_for_failed_log(std::string_view path, std::error_code error) {
    stop_process(fmt::format(
        "writing to the log in {} failed ({}). No acknowledged write is lost; check the disk, "
        "then start again",
        path,
        error.message()
    ));
}

void count_in(disk_statistics& total, std::chrono::nanoseconds took) {
    total.least = total.count == 0 ? took : std::min(total.least, took);
    total.most = std::max(total.most, took);
    total.sum += took;
    total.times.add(std::chrono::duration_cast<replica::latency_histogram::duration>(took));
    ++total.count;
}

txnlog::unique_id random_id() {
    std::random_device source;
    txnlog::unique_id id{};
    std::generate(id.begin(), id.end(), [&] { return static_cast<std::uint8_t>(source()); });
    return id;
}

void make_directory(const std::string& path) {
    std::error_code error;
    ownership::make_directories(path, error);
    if (error == std::errc::read_only_file_system) {
        throw std::runtime_error{txnlog::explain_read_only(path)};
    }
    if (std::error_code ignored; error) {
        throw std::runtime_error{fmt::format(
            "cannot make the data directory {}: {}. Create it for the user that runs the server, "
            "let that user write to its parent directory, or configure another directory",
            std::filesystem::absolute(path, ignored).string(),
            error.message()
        )};
    }
}

std::uint64_t rounded_up_to_page(std::uint64_t size) {
    constexpr std::uint64_t page = 4096;
    return (size + page - 1) / page * page;
}

std::uint64_t segment_size_for(const configuration::settings& configured) {
    const std::uint64_t asked = configured.log_preallocation_kib * kibibyte;
    return rounded_up_to_page(std::max(asked, segment_size_min));
}

txnlog::data_directory_options directory_options(const configuration::settings& configured) {
    txnlog::data_directory_options options;
    options.data_directory = configured.data_directory;
    options.log_data_directory = configured.log_directory;
    options.pid = ::getpid();
    options.fresh = {random_id(), random_id()};
    options.may_stay_empty = true;
    return options;
}

} // namespace

std::uint64_t log_size_at_first_start(const configuration::settings& configured) {
    // The first segment, the reserves of the log and of the checkpoint, and the next segment.
    return 3 * segment_size_min + mebibyte + segment_size_for(configured);
}

void set_state_aside(const configuration::settings& configured, const std::string& reason) {
    txnlog::posix_file_system files;
    // On a full disk, the new state begins in the space that the old one has reserved.
    const auto log_root = std::filesystem::path{configured.log_directory} / "conclave";
    static_cast<void>(txnlog::remove_prepared_segment(files, log_root / "log"));
    txnlog::release_reserve(files, log_root);
    const auto rows =
        std::filesystem::path{configured.data_directory} / "conclave/checkpoint/data.mdb";
    std::error_code failed;
    if (const std::uintmax_t size = std::filesystem::file_size(rows, failed); !failed) {
        std::filesystem::resize_file(rows, size, failed); // frees the blocks after its end
    }
    txnlog::request_quarantine(files, directory_options(configured), reason);
}

storage::storage(const configuration::settings& configured, const checkpoint_condition& condition)
    : configured_(configured), has_initialize_file_(configured.initialize_file_present) {
    if (configured.data_directory_autocreate) {
        make_directory(configured.data_directory);
    }
    if (txnlog::is_log_missing(files_, directory_options(configured))) {
        refuse_missing_log();
    }
    if (configured.data_directory_autocreate) {
        make_directory(configured.log_directory);
    }
    directory_ = std::make_unique<txnlog::data_directory>(
        txnlog::data_directory::open(files_, directory_options(configured))
    );
    if (directory_->is_new() && directory_->has_zookeeper_data()) {
        log(log_level::warning,
            "{} holds data of Apache ZooKeeper (version-2), which this server neither reads nor "
            "changes: it starts without data (see conclaved import)",
            configured.data_directory);
    }
    // It is of no use any more, and its room may be the last on a full disk.
    static_cast<void>(txnlog::remove_prepared_segment(files_, directory_->log_path()));
    warn_of_remote_files(directory_->path());
    may_delete_copies_ = directory_->has_lost_history();
    condition.damage.empty() ? open_checkpoint(condition.has_repair) : open_for_witness();
}

storage::~storage() {
    stop();
}

std::filesystem::path storage::incoming_path() const {
    return std::filesystem::path{directory_->path()} / "incoming";
}

std::filesystem::path storage::checkpoint_path() const {
    return std::filesystem::path{directory_->path()} / "checkpoint";
}

store::checkpoint_store& storage::checkpoint() {
    CONCLAVE_ASSERT(!is_witness());
    return *store_;
}

rows::table_reader& storage::tables() {
    return is_witness() ? *witness_tables_ : store_->reader();
}

void storage::start_log(const txnlog::recovery_report& report, storage_reports reports) {
    reports_ = std::move(reports);
    txnlog::log_writer_options options;
    options.segment_size = segment_size_for(configured_);
    options.first_segment_size = segment_size_min; // so that a fresh server starts at once
    options.segment_size_min = segment_size_min;
    options.body_size_max = std::numeric_limits<std::uint32_t>::max();
    // If the server reported no free space, no write would arrive, and the next segment would never
    // be allocated.
    options.room_min = usual_transaction_size_max / 4 * 5;
    options.force_sync = configured_.force_sync;
    options.cluster = directory_->identity().cluster;
    options.storage = directory_->identity().storage;
    options.nonce = random_id();
    options.head_payload = newest_promise_;
    auto writer = txnlog::log_writer::open(files_, directory_->log_path(), options, report);
    if (!writer) {
        throw std::runtime_error{fmt::format(
            "cannot write to the log in {}: {}{}",
            directory_->log_path(),
            writer.error().message(),
            txnlog::is_out_of_room(writer.error()) ? ". " + copies().describe_space() : ""
        )};
    }
    directory_->note_log_begun(files_);
    txnlog::log_thread_options thread_options;
    thread_options.activity = &log_activity_;
    thread_options.reserve = {
        std::filesystem::path{directory_->log_path()}.parent_path(), segment_size_min};
    thread_options.on_nearly_full = [this](bool /*is_full*/) {
        reports_.space_changed();
    };
    thread_options.on_room = [this](std::uint64_t room) {
        tell_room(room);
    };
    thread_options.on_failed = [this](std::error_code error) {
        stop_for_failed_log(directory_->log_path(), error);
    };
    thread_options.on_commit = [this](const txnlog::commit_sample& sample) {
        note_sync(sample);
    };
    tell_room(writer->guaranteed_room()); // before the first write can be accepted
    log_ = std::make_unique<txnlog::log_thread>(
        files_, directory_->log_path(), *std::move(writer), std::move(thread_options)
    );
}

/// On the log thread, but for the first time. The room is rounded down, because it shrinks with
/// every write, and each report wakes the core thread.
void storage::tell_room(std::uint64_t room) {
    constexpr std::uint64_t step = 64 * kibibyte;
    constexpr std::uint64_t kept_for_elections = 2 * step;
    const std::uint64_t rounded = room / step * step;
    if (std::exchange(reported_room_, rounded) != rounded) {
        const std::uint64_t usable = rounded - std::min(rounded, usual_transaction_size_max);
        reports_.log_room(usable, rounded - std::min(rounded, kept_for_elections) - usable);
    }
}

/// On the log thread.
void storage::note_sync(const txnlog::commit_sample& sample) {
    if (sample.sync_time > configured_.fsync_warning_threshold) {
        log(log_level::warning,
            "fsync of the log was slow fsync_ms={} records={}: every write waits for it",
            sample.sync_time / std::chrono::milliseconds{1},
            sample.record_count);
    }
    const std::lock_guard lock{statistics_mutex_};
    count_in(syncs_, sample.sync_time);
}

disk_statistics storage::sync_statistics() const {
    const std::lock_guard lock{statistics_mutex_};
    return syncs_;
}

disk_statistics storage::checkpoint_statistics() const {
    const std::lock_guard lock{statistics_mutex_};
    return checkpoint_times_;
}

void storage::append(zab::operation_id operation, std::vector<zab::log_record> records) {
    std::size_t remaining_size = 0;
    for (const zab::log_record& record : records) {
        remaining_size += logged_size_max(record);
    }
    for (const zab::log_record& record : records) {
        const bytes_view payload = zab::payload_of(record, scratch_);
        unreviewed_size_ += payload.size();
        // A batch that grows by a large record would copy all earlier ones.
        if (backlog_.empty() ||
            backlog_.back().records.body_size() + payload.size() > batch_size_max) {
            // Until it holds the last record of this operation, it completes the one before.
            backlog_.push_back({{}, appended_operation_});
            backlog_.back().records.reserve(std::min(remaining_size, batch_size_max));
        }
        remaining_size -= logged_size_max(record);
        txnlog::record_batch& batch = backlog_.back().records;
        batch.add({static_cast<txnlog::record_type>(record.type), record.at, payload});
        if (record.type == zab::record_type::promise) {
            newest_promise_ = record.payload;
            batch.set_head_payload(record.payload);
        }
    }
    appended_operation_ = operation;
    if (!backlog_.empty()) {
        backlog_.back().operation = operation;
    }
    submit_backlog();
}

/// A batch that the log thread refuses because its queue is full is submitted again after the next
/// completion. The log thread checks `has_backlog_` then, so only a refusal after the flag was set
/// is certain to be noticed: the first refused batch is tried once more.
void storage::submit_backlog() {
    while (!backlog_.empty()) {
        const std::error_code refused = submit_oldest();
        if (!refused) {
            backlog_.pop_front();
            continue;
        }
        const bool is_expected = refused == std::errc::resource_unavailable_try_again ||
                                 refused == std::errc::operation_canceled;
        if (!is_expected) {
            stop_for_failed_log(directory_->log_path(), refused);
        }
        if (has_backlog_.exchange(true)) {
            return;
        }
    }
    has_backlog_ = false;
}

std::error_code storage::submit_oldest() {
    auto done = [this,
                 operation = backlog_.front().operation](std::error_code error, std::uint64_t) {
        if (!error) {
            reports_.persisted(operation);
        }
    };
    return log_->submit(std::move(backlog_.front().records), txnlog::log_thread::completion{done});
}

void storage::purge(zxid upto) {
    log_needed_from_ = upto;
    may_purge_ = true;
    const std::uint64_t retained_size =
        std::min(configured_.log_retention_kib * kibibyte, space_.log_retention_max());
    log_->purge(upto, snapshot_lacks_room_ && receives_snapshot() ? 0 : retained_size);
}

replica::disk_space storage::review_space() {
    space_measurement measured{
        .checkpoint_room = replica::disk_space::unlimited,
        .log_free_size = log_->free_size(),
        .log_lacks_segment = log_->nearly_full(),
        .log_purged_at = log_->purged_at()};
    if (!is_witness()) {
        measured.checkpoint_room = reserve_->room();
        measured.checkpoint_reserve = reserve_->size();
        measured.checkpoint_size = reserve_->file_size();
        measured.checkpoint_found_no_room = checkpoint_found_no_room_;
        measured.log_has_old_segments = log_->has_old_segments();
    }
    const replica::disk_space limits = space_.update(measured, storage_space::clock::now());
    if (may_delete_copies_ && !is_witness()) {
        make_room_after_quarantine(!limits.log_can_grow);
    }
    if (may_purge_ && log_->size() > space_.log_retention_max()) {
        purge(log_needed_from_);
    }
    return limits;
}

void storage::write(std::shared_ptr<const rows::change_set> changes) {
    if (is_witness()) {
        witness_tables_->commit(std::move(changes));
        return reports_.checkpoint_done(true);
    }
    open_waiting_readers();
    const auto started = std::chrono::steady_clock::now();
    const auto row = changes->find(rows::table::meta, replica::history_key).value_or(std::nullopt);
    checkpoints_->submit(
        std::move(changes),
        [this, started, history = bytes{row.value_or("")}](const auto& outcome) {
            if (outcome) { // before the log is purged
                write_history_copy(store_->directory(), history);
            }
            note_checkpoint(outcome, std::chrono::steady_clock::now() - started);
        }
    );
}

/// On the checkpoint thread.
void storage::note_checkpoint(
    const result<void, store::store_error>& outcome, std::chrono::nanoseconds took
) {
    if (!outcome && outcome.error().code == store::store_errc::damaged) {
        return reports_.damaged(outcome.error().text);
    }
    if (!outcome && outcome.error().is_fatal()) {
        stop_process(outcome.error().text);
    }
    const bool has_no_room = !outcome && outcome.error().code == store::store_errc::disk_full;
    const bool is_repeated = checkpoint_found_no_room_.exchange(has_no_room) && has_no_room;
    if (outcome) {
        const std::lock_guard lock{statistics_mutex_};
        count_in(checkpoint_times_, took);
    } else if (!is_repeated) {
        log(log_level::error,
            "checkpoint failed, and the log keeps growing until one succeeds: {}",
            outcome.error().text);
        wants_larger_map_ = outcome.error().code == store::store_errc::map_full;
    }
    reports_.checkpoint_done(outcome.has_value());
}

void storage::between_checkpoints(std::function<void()> open) {
    is_writing_checkpoint() ? waiting_readers_.push_back(std::move(open)) : open();
}

void storage::open_waiting_readers() {
    if (is_writing_checkpoint()) {
        return;
    }
    for (const std::function<void()>& open : std::exchange(waiting_readers_, {})) {
        open();
    }
}

void storage::grow_map() {
    wants_larger_map_ = false;
    if (const result<void, store::store_error> grown = store_->grow_map(); !grown) {
        log(log_level::error,
            "the memory map of the checkpoint cannot be enlarged: {}",
            grown.error().text);
    }
}

void storage::set_urgency(double urgency) {
    constexpr double urgency_for_readers = 0.8;
    if (!is_witness()) {
        checkpoints_->set_urgency(
            std::max(urgency, waiting_readers_.empty() ? 0 : urgency_for_readers)
        );
    }
}

void storage::discard(std::shared_ptr<const rows::change_set> changes) {
    if (!is_witness()) {
        checkpoints_->discard(std::move(changes));
    }
}

bool storage::review_upkeep(const core::server& server) {
    if (is_background_idle() && !failed_work_.empty()) {
        in_background([this] { retry_failed_work(); });
    }
    if (is_witness()) {
        return false;
    }
    const zxid applied = server.last_applied();
    const auto now = std::chrono::steady_clock::now();
    const std::chrono::duration<double> passed = now - std::exchange(reviewed_at_, now);
    const auto entry_count =
        static_cast<std::uint64_t>(applied.value - std::exchange(reviewed_, applied).value);
    const std::uint64_t size = std::exchange(unreviewed_size_, 0);
    if (static_cast<double>(entry_count) > calm_entry_rate_max * passed.count() ||
        static_cast<double>(size) > calm_byte_rate_max * passed.count()) {
        calm_since_ = now;
    }
    upkeep_->set_calm(std::chrono::duration_cast<std::chrono::milliseconds>(now - calm_since_));
    return !is_writing_checkpoint() && upkeep_->wants_commit();
}

void storage::in_background(std::function<void()> work) {
    const auto earlier = std::make_shared<std::future<void>>(std::move(background_));
    const auto run = [this, work = std::move(work), earlier] {
        if (earlier->valid()) {
            earlier->get();
        }
        try {
            work();
        } catch (const std::exception& problem) {
            log_line(log_level::error, problem.what());
            failed_work_.push_back(work);
        }
    };
    // With this policy, a process at its limit of threads does the work later.
    background_ = std::async(std::launch::async | std::launch::deferred, run);
}

bool storage::is_background_idle() const {
    return !background_.valid() ||
           background_.wait_for(std::chrono::seconds{}) == std::future_status::ready;
}

void storage::retry_failed_work() {
    std::erase_if(failed_work_, [](const std::function<void()>& work) {
        try {
            work();
            return true;
        } catch (const std::exception&) {
            return false; // the first failure was logged
        }
    });
}

/// While the note of a quarantine exists, removing the damaged files would make the next start set
/// the new ones aside.
void storage::end_initialization() {
    if (std::exchange(is_initialized_, true)) {
        return;
    }
    if (directory_->has_lost_history()) {
        in_background([this] { directory_->end_quarantine(files_); });
    }
    if (!has_initialize_file_) {
        return;
    }
    in_background([path = std::filesystem::path{configured_.log_directory} / "initialize"] {
        std::error_code error;
        std::filesystem::remove(path, error);
        if (error) {
            log(log_level::warning,
                "cannot remove {}: {}. Delete it by hand: while it exists, this server may start "
                "with an empty data directory",
                path.string(),
                error.message());
        }
    });
}

void storage::stop() {
    if (background_.valid()) {
        background_.get();
        retry_failed_work();
    }
    checkpoints_.reset();
    if (log_ != nullptr) {
        constexpr std::chrono::seconds last_sync_time_max{10};
        std::optional<stop_deadline> deadline;
        if (std::exchange(is_stop_orderly_, false)) {
            deadline.emplace(last_sync_time_max);
        }
        log_->stop();
    }
    if (is_witness()) {
        return;
    }
    store_->use(nullptr);
    fetcher_.reset();
}

} // namespace conclave
