#include "server/disk/store/checkpoints/checkpoint_store.hpp"

#include "server/disk/pacing/paced_removal.hpp"
#include "server/disk/pacing/paced_writeback.hpp"
#include "server/disk/store/checkpoints/file_copy.hpp"
#include "server/disk/store/database/environment.hpp"
#include "server/disk/store/durable_directory.hpp"
#include "server/disk/store/reading/checkpoint_reader.hpp"
#include "server/disk/store/runs/run_merge.hpp"
#include "server/disk/store/runs/run_writer.hpp"
#include "server/disk/store/system/address_space.hpp"

#include <conclave/assert.hpp>
#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <utility>

namespace conclave::store {

namespace {

namespace fs = std::filesystem;

/// Makes the empty store aside, so that a directory that exists is always whole.
result<void, store_error> create_store(const checkpoint_settings& settings) {
    if (auto made = make_staging(settings.directory); !made) {
        return made;
    }
    {
        auto created = environment::create(
            staging_of(settings.directory), settings.map_size, environment::syncing::every_commit
        );
        if (!created) {
            return unexpected{created.error()};
        }
    }
    return install_staging(settings.directory, replacing::forbidden);
}

/// True if the runs hold more than `times` what the limits allow.
bool exceed_limits(
    const run_set& runs, std::uint64_t table_size, const run_limits& limits, double times
) {
    const auto exceeds = [times](std::uint64_t figure, std::uint64_t limit) {
        return static_cast<double>(figure) > times * static_cast<double>(limit);
    };
    const run_list& list = runs.list;
    const std::uint64_t size = runs.size();
    // Rows that cancel entries are written at any time, and have the rest of the span.
    return exceeds(size, (table_size - std::min(table_size, size)) / 3) ||
           exceeds(list.entry_count, limits.entry_count_max) ||
           exceeds(list.runs.size(), limits.run_count_max) ||
           exceeds(list.next_block - list.runs.front().first_block, run_set::block_span / 3);
}

void log_end_of_runs() {
    log(log_level::info, "runs merged: all rows of the checkpoint are in their tables");
}

/// Marks the environment as being written to.
class writing_scope {
public:
    explicit writing_scope(environment& in) : use_(in.use()) {
        const bool was_writing = use_.is_writing.exchange(true);
        CONCLAVE_ASSERT(!was_writing);
    }

    writing_scope(const writing_scope&) = delete;
    writing_scope& operator=(const writing_scope&) = delete;

    ~writing_scope() { use_.is_writing = false; }

private:
    environment::activity& use_;
};

} // namespace

checkpoint_store::checkpoint_store(
    const checkpoint_settings& settings, std::unique_ptr<environment> opened
)
    : settings_(settings)
    , environment_(std::move(opened))
    , reader_(std::make_unique<checkpoint_reader>(environment_, settings)) {}

checkpoint_store::~checkpoint_store() {
    reader_.reset();
    CONCLAVE_ASSERT(environment_->use().pin_count == 0);
}

result<std::unique_ptr<checkpoint_store>, store_error>
checkpoint_store::open(const checkpoint_settings& settings) {
    if (auto settled = settle_replacement(settings.directory); !settled) {
        return unexpected{settled.error()};
    }
    std::error_code failed;
    const bool exists = fs::exists(settings.directory, failed);
    if (!exists && !failed) {
        if (auto created = create_store(settings); !created) {
            return unexpected{created.error()};
        }
    }
    remove_staging(settings.directory); // of a restore that was interrupted
    auto opened = environment::open(settings.directory, settings.map_size);
    if (!opened) {
        return unexpected{opened.error()};
    }
    std::unique_ptr<checkpoint_store> store{new checkpoint_store{settings, std::move(*opened)}};
    store->was_created_ = !exists;
    if (auto begun = store->reader_->begin(); !begun) {
        return unexpected{begun.error()};
    }
    log(log_level::info,
        "checkpoint opened directory={} size_bytes={} created={} checksums={}",
        settings.directory.string(),
        store->used_size(),
        store->was_created_,
        store->has_checksums());
    return store;
}

rows::table_reader& checkpoint_store::reader() {
    return *reader_;
}

void checkpoint_store::use(page_fetcher* fetcher) {
    reader_->use(fetcher);
}

std::shared_ptr<environment> checkpoint_store::newest() const {
    const std::lock_guard lock{mutex_};
    return environment_;
}

result<void, store_error> checkpoint_store::commit(
    const rows::change_set& changes, std::uint64_t table_size_max, bool may_add_run
) {
    const writing_scope busy{*environment_};
    const auto begun = row_writer::begin(*environment_, settings_.resident_size_max);
    if (!begun) {
        return unexpected{begun.error()};
    }
    row_writer& rows = **begun;
    const std::uint64_t table_size = rows.table_size();
    std::shared_ptr<const run_set> runs;
    auto written = catching_damage(environment_->file().name(), [&] {
        runs = run_set::of(rows.before());
        constexpr double excess_max = 1.25; // if merging fails or falls behind
        const bool has_room =
            runs == nullptr || !exceed_limits(*runs, table_size, settings_.runs, excess_max);
        run_writer sorting{rows, runs};
        std::int32_t format = 1;
        for (const rows::table each : all_tables) {
            sorting.write(changes, each, may_add_run && has_room ? &settings_.runs : nullptr);
            format =
                changes.has_rows(each) ? std::max(format, rows::facts_of(each).format) : format;
        }
        // The run does not count: deletions must work on a full disk, and they may need one.
        if (rows.table_size() > std::max(table_size_max, table_size)) {
            rows.fail(ENOSPC);
        }
        if (rows.has_failed()) {
            return;
        }
        if (sorting.has_entries() || (runs != nullptr && format > runs->list.row_format)) {
            runs = sorting.finish(format);
        } else {
            rows.raise_format(format);
        }
    });
    if (written) {
        written = finish_commit(rows);
    }
    if (!written) {
        return written;
    }
    environment_->remember_runs(std::move(runs));
    if (auto followed = copy_ != nullptr ? copy_->follow(changes) : written; !followed) {
        log(log_level::warning,
            "a smaller copy of the checkpoint was given up: {}",
            followed.error().text);
        end_shrinking();
    }
    return {};
}

result<void, store_error>
checkpoint_store::merge(std::size_t page_count_max, std::uint64_t table_size_max) {
    const writing_scope busy{*environment_};
    const auto begun = row_writer::begin(*environment_, settings_.resident_size_max);
    if (!begun) {
        return unexpected{begun.error()};
    }
    row_writer& rows = **begun;
    std::shared_ptr<const run_set> before;
    merge_outcome merged;
    auto written = catching_damage(environment_->file().name(), [&] {
        before = run_set::of(rows.before());
        if (before == nullptr) {
            return;
        }
        const std::uint64_t size_allowed = std::max(table_size_max, rows.table_size());
        merged = merge_runs(rows, *before, page_count_max);
        if (rows.table_size() > size_allowed) {
            rows.fail(ENOSPC);
        }
    });
    if (!written || before == nullptr) {
        return written;
    }
    if (written = finish_commit(rows); written) {
        environment_->remember_runs(nullptr);
        environment_->remember_runs(runs_after(before, std::move(merged)));
        if (environment_->remembered_runs() == nullptr) {
            log_end_of_runs();
        }
    }
    return written;
}

result<void, store_error> checkpoint_store::finish_commit(row_writer& rows) {
    auto& kept = environment_->use().kept_page_count;
    kept = std::max<std::size_t>(kept, rows.page_count());
    auto written = rows.commit();
    // Reopening would unmap the file on the core thread.
    if (environment_->should_reopen(settings_.heap_size_max) ||
        environment_->used_size() > settings_.resident_size_max) {
        environment_->drop_resident();
    }
    return written;
}

result<bool, store_error> checkpoint_store::shrink(std::size_t size) {
    const writing_scope busy{*environment_};
    if (copy_ == nullptr) {
        auto begun = file_copy::begin(settings_, environment_->map_size());
        if (!begun) {
            return unexpected{store_error{store_errc::stopped, begun.error().text}};
        }
        copy_ = std::move(*begun);
    }
    const result<bool, store_error> extended = copy_->extend(environment_, size);
    if (extended && !*extended) {
        return false;
    }
    const result<void, store_error> replaced =
        extended ? replace_file() : result<void, store_error>{};
    end_shrinking();
    if (!extended) {
        // Trouble with the copy says nothing about the checkpoint.
        const bool is_of_copy = extended.error().code == store_errc::io;
        return unexpected{
            is_of_copy ? store_error{store_errc::stopped, extended.error().text}
                       : extended.error()};
    }
    return replaced ? result<bool, store_error>{true} : unexpected{replaced.error()};
}

/// Once the new file has its name, commits to the old one would be lost. So each later error is
/// fatal.
result<void, store_error> checkpoint_store::replace_file() {
    const std::lock_guard renaming{name_mutex_};
    const result<bool, store_error> installed = install_staged_files(settings_.directory);
    if (installed && !*installed) {
        return unexpected{store_error{
            store_errc::stopped,
            fmt::format(
                "cannot move a file from {} to {}; they must be on one file system",
                staging_of(settings_.directory).string(),
                settings_.directory.string()
            )}};
    }
    if (!installed) {
        return unexpected{store_error{store_errc::io, installed.error().text}};
    }
    auto opened = environment::open(settings_.directory, environment_->map_size());
    if (!opened) {
        return unexpected{store_error{store_errc::io, opened.error().text}};
    }
    const std::shared_ptr<environment> next = std::move(*opened);
    if (environment_->remembered_runs() != nullptr) {
        log_end_of_runs();
    }
    replaced_.push_back(environment_);
    for (const auto& each : replaced_) { // one with a slow stream must not keep the others open
        each->set_successor(next);
    }
    const std::lock_guard lock{mutex_};
    environment_ = next;
    return {};
}

std::optional<std::uint64_t> checkpoint_store::copied_size() const {
    return copy_ != nullptr ? std::optional{copy_->size()} : std::nullopt;
}

void checkpoint_store::end_shrinking() {
    copy_.reset();
}

void checkpoint_store::close_replaced_files() {
    const pacing::paced_writeback* const writeback = pacing::paced_writeback::of_this_thread();
    for (std::shared_ptr<environment>& each : replaced_) {
        if (each.use_count() == 1) {
            const plain_file last{::fcntl(each->descriptor(), F_DUPFD_CLOEXEC, 0)};
            each.reset();
            if (writeback != nullptr) {
                pacing::free_gradually(last.descriptor(), writeback->pacer());
            }
        }
    }
    std::erase(replaced_, nullptr);
}

void checkpoint_store::release_heap() {
    environment_->use().wants_reopening = true;
    if (environment_->should_reopen(settings_.heap_size_max)) {
        environment_->drop_resident();
    }
}

file_use checkpoint_store::measure() const {
    file_use use;
    use.size = environment_->used_size();
    use.table_size = environment_->file().newest()->table_page_count() * environment_->page_size();
    const environment::activity& now = environment_->use();
    use.heap_size = now.wants_reopening ? 0 : now.kept_page_count * environment_->page_size();
    if (const std::shared_ptr<const run_set> runs = environment_->remembered_runs()) {
        use.has_runs = true;
        use.has_too_many_runs = exceed_limits(*runs, use.table_size, settings_.runs, 1);
    }
    return use;
}

result<void, store_error> checkpoint_store::release_freed_pages() {
    const writing_scope busy{*environment_};
    const auto begun = row_writer::begin(*environment_);
    if (!begun) {
        return unexpected{begun.error()};
    }
    row_writer& rows = **begun;
    // LMDB skips a commit that has written nothing, so one row is written as it is.
    const auto written = catching_damage(environment_->file().name(), [&] {
        constexpr rows::table meta = rows::table::meta;
        rows.write(meta, format_version_key, rows.before().get(meta, format_version_key));
    });
    return written ? rows.commit() : written;
}

std::uint64_t checkpoint_store::occupied_size() const {
    const std::shared_ptr<const commit_layout> now = environment_->file().newest();
    return (now->table_page_count() + now->newly_freed_count) * environment_->page_size();
}

result<void, store_error> checkpoint_store::grow_map() {
    CONCLAVE_ASSERT(!environment_->use().is_writing);
    const std::size_t before = environment_->map_size();
    const std::size_t added = fit_address_space(before, 2);
    if (added == 0) {
        return unexpected{store_error{
            store_errc::map_full,
            fmt::format(
                "checkpoint {} has no room to grow{}",
                settings_.directory.string(),
                address_space_advice()
            )}};
    }
    reader_->end();
    auto grown = environment_->reopen(before + added);
    const bool is_refused = !grown && (grown.error().code == store_errc::in_use ||
                                       grown.error().code == store_errc::damaged);
    if (!grown && !is_refused) {
        if (auto restored = environment_->reopen(before); !restored) {
            return restored;
        }
    }
    if (auto begun = reader_->begin(); !begun) {
        return begun;
    }
    if (!grown && !is_refused) {
        return unexpected{store_error{store_errc::map_full, grown.error().text}};
    }
    return grown;
}

result<std::unique_ptr<snapshot_stream>, store_error>
checkpoint_store::open_snapshot(bytes_view cluster_id) {
    return snapshot_stream::begin(newest(), cluster_id, settings_);
}

result<std::unique_ptr<checkpoint_view>, store_error> checkpoint_store::open_view() {
    return checkpoint_view::begin(newest(), settings_);
}

bool checkpoint_store::has_checksums() const {
    return newest()->file().has_trusted_sums();
}

bool checkpoint_store::needs_proof() const {
    return newest()->file().needs_proof();
}

std::string checkpoint_store::met_damage() const {
    return newest()->file().damage().first();
}

void checkpoint_store::trim_resident(std::size_t limit) {
    reader_->trim_resident(limit);
}

std::size_t checkpoint_store::resident_size() const {
    return reader_->resident_size();
}

std::size_t checkpoint_store::map_size() const {
    return newest()->map_size();
}

std::size_t checkpoint_store::used_size() const {
    return newest()->used_size();
}

} // namespace conclave::store
