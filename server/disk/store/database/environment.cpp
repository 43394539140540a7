#include "server/disk/store/database/environment.hpp"

#include "server/disk/store/database/lock_table.hpp"
#include "server/disk/store/database/pinned_commit.hpp"
#include "server/disk/store/pages/page_size.hpp"
#include "server/disk/store/system/address_space.hpp"
#include "server/disk/store/system/file_room.hpp"
#include "server/disk/store/system/memory_limit.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <conclave/jute.hpp>
#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <sys/mman.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace conclave::store {

namespace {

namespace fs = std::filesystem;

constexpr mdb_mode_t file_mode = 0600;

/// No thread-local reader slots: the core's transaction and those of snapshot streams are objects,
/// not threads.
constexpr unsigned int common_flags = MDB_NOTLS;

/// Readahead brings a file that fits into memory there in a fraction of the time (a cold scan is
/// six times as fast); of a larger one it reads 128 KiB for every 4 KiB that somebody asked for,
/// and pushes out what is in use.
unsigned int readahead_flag(std::uintmax_t file_size) {
    static const std::uint64_t memory_size = memory_limit();
    return file_size > memory_size / 2 ? MDB_NORDAHEAD : 0U;
}

/// The checksums and all reads depend on the page layout of LMDB 0.9. The previews of 1.0, which
/// have another one, call themselves 0.9.90.
constexpr bool is_known_lmdb(int major, int minor, int patch) {
    constexpr int first_preview = 90;
    return major == 0 && minor == 9 && patch < first_preview;
}

static_assert(
    is_known_lmdb(MDB_VERSION_MAJOR, MDB_VERSION_MINOR, MDB_VERSION_PATCH),
    "Conclave needs LMDB 0.9, because later versions have another file format"
);

/// The shared library may be another one than that of the build.
bool has_known_lmdb() {
    int major = 0;
    int minor = 0;
    int patch = 0;
    mdb_version(&major, &minor, &patch);
    return is_known_lmdb(major, minor, patch);
}

unexpected<store_error> refuse_lmdb(const fs::path& directory) {
    return unexpected{store_error{
        store_errc::newer_format,
        fmt::format(
            "cannot open checkpoint {}: the loaded library ({}) has another file format than LMDB "
            "0.9. The data are unchanged; install a release of LMDB 0.9",
            directory.string(),
            mdb_version(nullptr, nullptr, nullptr)
        )}};
}

/// A copy from another server would fare no better, so this must not count as damage.
unexpected<store_error> refuse_new_file(store_error problem) {
    if (problem.code == store_errc::damaged) {
        problem = {
            store_errc::io,
            fmt::format(
                "a new checkpoint cannot be read back ({}). Check the disk, and that the loaded "
                "library is a release of LMDB 0.9",
                problem.text
            )};
    }
    return unexpected{std::move(problem)};
}

bytes database_name(rows::table each) {
    return bytes{rows::name(each)};
}

/// LMDB would abort the process when this returned.
void on_broken_invariant(MDB_env* env, const char* what) {
    const auto& directory = *static_cast<const fs::path*>(mdb_env_get_userctx(env));
    log(log_level::error, "checkpoint is damaged directory={} lmdb=\"{}\"", directory.string(), what
    );
    throw broken_invariant{};
}

/// Under a limit, a map that can grow begins small, because a second one must fit beside it while
/// the file is copied or a snapshot is received. The map of such a new file cannot grow.
std::size_t fitting_map_size(const fs::path& directory, std::size_t wanted, bool can_grow) {
    constexpr std::size_t spare_size_min = std::size_t{16} << 20U;
    std::error_code failed;
    const std::size_t file_size = fs::file_size(data_file(directory), failed);
    const std::size_t needed = (failed ? 0 : file_size) + spare_size_min;
    return std::max(fit_address_space(wanted, can_grow ? 8 : 2), std::min(wanted, needed));
}

} // namespace

environment::environment(fs::path directory, std::size_t map_size, unsigned int flags)
    : directory_(std::move(directory)), map_size_(map_size), flags_(flags) {}

environment::~environment() {
    close();
}

void environment::close() {
    guard_.reset();
    if (env_ != nullptr) {
        mdb_env_close(env_);
        env_ = nullptr;
    }
}

result<std::unique_ptr<environment>, store_error> environment::open_existing(
    const fs::path& directory, std::size_t map_size, checked_file::access mode
) {
    if (!has_known_lmdb()) {
        return refuse_lmdb(directory);
    }
    using enum checked_file::access;
    const bool writes = mode == write || mode == build;
    const unsigned int flags = !writes ? MDB_RDONLY | MDB_NOLOCK : mode == build ? MDB_NOSYNC : 0;
    map_size = fitting_map_size(directory, map_size, mode != build);
    auto file = checked_file::open(directory, map_size, mode);
    if (!file) {
        return unexpected{file.error()};
    }
    std::unique_ptr<environment> opened{new environment{directory, map_size, common_flags | flags}};
    opened->file_ = std::move(*file);
    opened->flags_ |= readahead_flag(opened->used_size());
    if (const int code = opened->open_handle(); code != MDB_SUCCESS) {
        // The headers are verified, so a library that rejects them expects another format.
        return code == MDB_INVALID ? refuse_lmdb(directory)
                                   : unexpected{opened->explain("open", code)};
    }
    auto ready = opened->attach();
    ready = ready ? opened->check_format() : ready;
    if (ready && writes) {
        ready = catching_damage(opened->file_->name(), [&] { opened->file_->begin_writing(); });
        ready = ready ? opened->add_missing_databases() : ready;
    }
    if (!ready) {
        return unexpected{ready.error()};
    }
    return opened;
}

result<std::unique_ptr<environment>, store_error>
environment::open(const fs::path& directory, std::size_t map_size) {
    return open_existing(directory, map_size, checked_file::access::write);
}

result<std::unique_ptr<environment>, store_error>
environment::open_read_only(const fs::path& directory, std::size_t map_size, bool uses_sums) {
    using enum checked_file::access;
    return open_existing(directory, map_size, uses_sums ? read : read_without_sums);
}

result<std::unique_ptr<environment>, store_error>
environment::create(const fs::path& directory, std::size_t map_size, syncing mode) {
    if (!has_known_lmdb()) {
        return refuse_lmdb(directory);
    }
    const unsigned int flags = mode == syncing::at_the_end ? MDB_NOSYNC : 0U;
    // LMDB would give them to root. It takes an empty file for a new one.
    for (const fs::path& file : {data_file(directory), directory / "lock.mdb"}) {
        const plain_file made{ownership::open_or_create(file.string(), O_RDWR, file_mode)};
    }
    {
        environment empty{
            directory, fitting_map_size(directory, map_size, true), common_flags | flags};
        int code = empty.create_handle();
        code = code == MDB_SUCCESS ? empty.create_databases() : code;
        if (code != MDB_SUCCESS) {
            return refuse_new_file(empty.explain("create", code));
        }
    }
    using enum checked_file::access;
    auto created = open_existing(directory, map_size, mode == syncing::at_the_end ? build : write);
    if (!created) {
        return refuse_new_file(created.error());
    }
    checked_file& file = (*created)->file();
    int reason = 0;
    const auto summed = catching_damage(file.name(), [&] {
        reason = file.add_sums({0, file.newest()->page_count});
        reason = reason == 0 ? file.use_sums() : reason;
        reason = reason == 0 ? file.trust_sums() : reason;
    });
    if (!summed || reason != 0) {
        return refuse_new_file(summed ? (*created)->explain("create", reason) : summed.error());
    }
    return created;
}

result<void, store_error> environment::reopen(std::size_t map_size) {
    const std::lock_guard lock{handle_mutex_};
    if (activity_.pin_count != 0) {
        return unexpected{store_error{
            store_errc::in_use,
            fmt::format(
                "cannot map checkpoint {} again while a snapshot is being read", directory_.string()
            )}};
    }
    if (auto verified = env_ != nullptr ? verify_bookkeeping() : result<void, store_error>{};
        !verified) {
        return verified;
    }
    close();
    map_size_ = map_size;
    // Another thread may have taken the file descriptors that were just closed; it will not keep
    // all of them for long.
    constexpr int attempt_count = 1000;
    int code = file_->resize_map(map_size) ? open_handle() : ENOMEM;
    for (int attempt = 1; attempt < attempt_count && (code == EMFILE || code == ENFILE);
         ++attempt) {
        close();
        std::this_thread::sleep_for(std::chrono::milliseconds{1});
        code = open_handle();
    }
    if (code != MDB_SUCCESS) {
        close();
        return unexpected{explain("open", code)};
    }
    activity_.kept_page_count = 0;
    activity_.wants_reopening = false;
    return attach();
}

int environment::open_handle() {
    constexpr MDB_dbi database_count_max = rows::table_count;
    int code = mdb_env_create(&env_);
    if (code == MDB_SUCCESS) {
        code = mdb_env_set_maxdbs(env_, database_count_max);
    }
    if (code == MDB_SUCCESS) {
        code = mdb_env_set_mapsize(env_, map_size_);
    }
    const lock_table table{directory_, (flags_ & MDB_NOLOCK) == 0};
    if (code == MDB_SUCCESS) {
        code = table.error();
    }
    if (code == MDB_SUCCESS) {
        code = mdb_env_open(env_, table.directory().c_str(), flags_, file_mode);
    }
    if (code != MDB_SUCCESS) {
        return code;
    }
    mdb_env_set_userctx(env_, &directory_);
    mdb_env_set_assert(env_, on_broken_invariant);
    return mdb_env_get_fd(env_, &descriptor_);
}

int environment::create_handle() {
    if (const int code = open_handle(); code != MDB_SUCCESS) {
        return code;
    }
    MDB_stat statistics{};
    mdb_env_stat(env_, &statistics);
    if (statistics.ms_psize == standard_page_size) {
        return MDB_SUCCESS;
    }
    const int code = use_standard_pages(descriptor_, statistics.ms_psize);
    close();
    return code == MDB_SUCCESS ? open_handle() : code;
}

int environment::create_databases() {
    MDB_txn* raw = nullptr;
    int code = mdb_txn_begin(env_, nullptr, 0, &raw);
    transaction txn{raw};
    code = code == MDB_SUCCESS ? open_databases(raw, MDB_CREATE) : code;
    bytes format;
    jute::writer{format}(rows::facts_of(rows::table::meta).format);
    MDB_val key = value_of(format_version_key);
    MDB_val value = value_of(format);
    code = code == MDB_SUCCESS ? mdb_put(raw, database(rows::table::meta), &key, &value, 0) : code;
    return code == MDB_SUCCESS ? mdb_txn_commit(txn.release()) : code;
}

int environment::open_databases(MDB_txn* txn, unsigned int flags) {
    for (const rows::table each : all_tables) {
        MDB_dbi& opened = databases_.at(static_cast<std::size_t>(each));
        const int code =
            guarded([&] { return mdb_dbi_open(txn, database_name(each).c_str(), flags, &opened); });
        if (code != MDB_SUCCESS && code != MDB_NOTFOUND) {
            return code;
        }
    }
    return MDB_SUCCESS;
}

/// Those that the version of this program did not have that made the checkpoint. They change
/// nothing for that version, which opens its own ones by their names.
result<void, store_error> environment::add_missing_databases() {
    if (std::ranges::all_of(file_->newest()->tables, &std::optional<tree_facts>::has_value)) {
        return {};
    }
    auto begun = begin_write();
    if (!begun) {
        return unexpected{begun.error()};
    }
    if (const int code = open_databases(begun->get(), MDB_CREATE); code != MDB_SUCCESS) {
        return unexpected{explain("add a table to", code)};
    }
    return commit(std::move(*begun), {});
}

void environment::remember_runs(std::shared_ptr<const run_set> runs) {
    const std::lock_guard lock{mutex_};
    runs_.swap(runs);
}

std::shared_ptr<const run_set> environment::remembered_runs() const {
    const std::lock_guard lock{mutex_};
    return runs_;
}

void environment::set_successor(std::shared_ptr<environment> next) {
    const std::lock_guard lock{mutex_};
    successor_ = std::move(next);
}

std::shared_ptr<environment> environment::successor() const {
    const std::lock_guard lock{mutex_};
    return successor_;
}

result<void, store_error> environment::attach() {
    MDB_txn* raw = nullptr;
    int code = mdb_txn_begin(env_, nullptr, MDB_RDONLY, &raw);
    transaction txn{raw};
    code = code == MDB_SUCCESS ? open_databases(raw, 0) : code;
    code = code == MDB_SUCCESS ? find_map(raw) : code;
    // Committing a reading transaction keeps the handles that it opened.
    code = code == MDB_SUCCESS ? mdb_txn_commit(txn.release()) : code;
    if (code != MDB_SUCCESS) {
        return unexpected{explain("open the tables of", code)};
    }
    return {};
}

/// LMDB does not tell where it has mapped the file, but it returns pointers into its map.
/// It can search its catalog only after a table was opened.
int environment::find_map(MDB_txn* txn) {
    constexpr MDB_dbi catalog = 1;
    MDB_val name = value_of(rows::name(rows::table::meta));
    MDB_val record{};
    if (guarded([&] { return mdb_get(txn, catalog, &name, &record); }) != MDB_SUCCESS) {
        return MDB_CORRUPTED;
    }
    MDB_envinfo information{};
    mdb_env_info(env_, &information);
    map_begin_ = view_of(record).data() - file_->newest()->meta_record_offset;
    guard_.emplace(map_begin_, information.me_mapsize);
    return MDB_SUCCESS;
}

result<void, store_error> environment::check_format() {
    const auto newest = pinned_commit::of(*this);
    if (!newest) {
        return unexpected{newest.error()};
    }
    std::int32_t version = 0;
    auto read = catching_damage(file_->name(), [&] { version = (*newest)->format(); });
    if (const std::int32_t known = std::max(format_version, format_with_runs); version > known) {
        return unexpected{store_error{
            store_errc::newer_format,
            fmt::format(
                "checkpoint {} has format {}, but this program reads formats up to {}: it was "
                "written by a later version; nothing was changed; start that version",
                file_->name().string(),
                version,
                known
            )}};
    }
    return read;
}

checked_pages environment::pages_of(const commit_layout& commit) const {
    return {{map_begin_, page_size(), commit.page_count}, file_->damage(), *guard_, &commit.sums};
}

void environment::review_readahead() {
    if (reads_ahead() && readahead_flag(used_size()) != 0) {
        flags_ |= MDB_NORDAHEAD;
        ::madvise(const_cast<char*>(map_begin_), map_size_, MADV_RANDOM);
    }
}

void environment::drop_resident() const {
    // For a shared mapping of a file this only empties the page table. Failure would leave memory
    // resident, no more.
    ::madvise(const_cast<char*>(map_begin_), used_size(), MADV_DONTNEED);
}

result<environment::pin, store_error> environment::begin_read() {
    const std::lock_guard lock{handle_mutex_};
    MDB_txn* txn = nullptr;
    const int code = env_ != nullptr ? mdb_txn_begin(env_, nullptr, MDB_RDONLY, &txn) : EBADF;
    if (code != MDB_SUCCESS) {
        return unexpected{explain("begin to read", code)};
    }
    ++activity_.pin_count;
    return pin{txn, {&activity_}};
}

result<void, store_error> environment::verify_bookkeeping() const {
    const std::shared_ptr<const commit_layout> newest = file_->newest();
    return catching_damage(file_->name(), [&] {
        store::verify_bookkeeping(pages_of(*newest), *newest);
    });
}

result<transaction, store_error> environment::begin_write() const {
    if (auto verified = verify_bookkeeping(); !verified) {
        return unexpected{verified.error()};
    }
    MDB_txn* txn = nullptr;
    if (const int code = mdb_txn_begin(env_, nullptr, 0, &txn); code != MDB_SUCCESS) {
        return unexpected{explain("begin to write", code)};
    }
    return transaction{txn};
}

result<void, store_error> environment::commit(transaction txn, const page_set& verified) const {
    const auto write = [&] {
        return guarded([&] { return mdb_txn_commit(txn.release()); });
    };
    int code = MDB_SUCCESS;
    auto committed = catching_damage(file_->name(), [&] {
        pages_of(*file_->newest()).require_readable();
        code = file_->commit(write, verified);
    });
    if (code == MDB_SUCCESS) {
        return committed;
    }
    store_error reason = explain("write", code);
    // A failed write of the first pages leaves LMDB unable to tell which state the device holds,
    // whatever the reason was; it then refuses every further transaction.
    if (!reason.is_fatal() && !begin_write()) {
        reason.code = store_errc::io;
    }
    return unexpected{std::move(reason)};
}

result<void, store_error> environment::sync() const {
    if (const int reason = file_->sync(); reason != 0) {
        return unexpected{explain("sync", reason)};
    }
    return {};
}

store_error environment::explain(const char* action, int code) const {
    const std::string sentence =
        fmt::format("cannot {} checkpoint {}: {}", action, directory_.string(), mdb_strerror(code));
    switch (code) {
    case MDB_MAP_FULL:
        return {store_errc::map_full, sentence + address_space_advice()};
    case ENOMEM:
        return {store_errc::io, sentence + address_space_advice()};
    case ENOSPC:
    case EDQUOT:
        return {store_errc::disk_full, sentence};
    case EIO:
        if (has_no_room(directory_)) {
            return {store_errc::disk_full, sentence + " (the disk is full)"};
        }
        return {store_errc::io, sentence};
    case MDB_MAP_RESIZED: // a meta page names pages beyond the map
        if (std::error_code failed;
            std::filesystem::file_size(data_file(directory_), failed) > map_size_) {
            return {store_errc::io, sentence};
        }
        [[fallthrough]];
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_BAD_TXN: // a transaction that met damage refuses everything from then on
        return damaged(data_file(directory_), mdb_strerror(code)).error;
    case MDB_VERSION_MISMATCH:
        return {store_errc::newer_format, sentence};
    default:
        return {store_errc::io, sentence};
    }
}

} // namespace conclave::store
