#include "server/tools/maintenance/backup_directory.hpp"

#include "server/disk/log/posix_file_system.hpp"
#include "server/system/ownership/inherited_owner.hpp"
#include "server/tools/maintenance/durable_file.hpp"
#include "server/tools/maintenance/history_archive.hpp"
#include "server/tools/maintenance/later_version.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/maintenance/temporary_directory.hpp"

#include <conclave/identity.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <iterator>
#include <set>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace conclave::maintenance {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view manifest_name = "backup.json";
constexpr std::string_view lock_name = "lock";
constexpr std::string_view scratch_name = "verifying";

std::string cluster_text(const bytes& password_key) {
    secret key{};
    if (password_key.size() != key.size()) {
        return {};
    }
    std::copy(password_key.begin(), password_key.end(), key.begin());
    return fmt::format("{:02x}", fmt::join(cluster_id_of(key), ""));
}

/// True for "snapshot-1764270903250" and "log-1764270963250". Files with other names do not belong
/// to a backup.
bool is_name_of_file(const std::string& name) {
    for (const std::string_view prefix : {"snapshot-", "log-"}) {
        if (name.size() > prefix.size() && name.starts_with(prefix)) {
            return name.find_first_not_of("0123456789", prefix.size()) == std::string::npos;
        }
    }
    return false;
}

bool is_finished(const fs::path& each) {
    std::error_code ignored; // what cannot be looked at is none
    return is_name_of_file(each.filename().string()) && fs::is_regular_file(each, ignored);
}

bool is_part(const fs::path& each) {
    const fs::path stem = each.stem();
    return each.extension() == ".part" &&
           (is_name_of_file(stem.string()) || stem == manifest_name || is_part(stem));
}

bool lists(const backup_manifest& manifest, const std::string& file) {
    return std::ranges::any_of(manifest.series, [&](const backup_series& each) {
        return each.snapshot.file == file ||
               std::ranges::count(each.logs, file, &backup_log::file) > 0;
    });
}

std::vector<fs::path> list(const fs::path& directory, std::error_code& failed) {
    std::vector<fs::path> found;
    for (fs::directory_iterator each{directory, failed};
         !failed && each != fs::directory_iterator{};
         each.increment(failed)) {
        found.push_back(each->path());
    }
    return found;
}

/// For a directory without a manifest. @return an error message if it holds files of a backup,
/// which must have lost its manifest; else an empty string
std::string lost_manifest(const fs::path& directory, const std::vector<fs::path>& found) {
    const auto finished = std::find_if(found.begin(), found.end(), is_finished);
    if (finished == found.end()) {
        return {};
    }
    return fmt::format(
        "{} holds {}, but no {}, which lists the files of the backup: restore that file from a "
        "copy, or use another directory",
        directory.string(),
        finished->filename().string(),
        manifest_name
    );
}

/// Reads a log and checks that it continues the history at `behind`.
/// @param advice  appended to the error if it does not
result<backup_log, verification_failure>
prove_log(const fs::path& file, const zab::position& behind, std::string_view advice = {}) {
    auto source = open_source(file.string());
    if (!source) {
        return unexpected{failure_to_open(file, source.error())};
    }
    backup_log found;
    found.behind = behind.at;
    found.last = behind;
    zxid broken;
    const auto read = read_history_archive(**source, [&](const zab::entry& next) {
        const bool follows = next.previous == found.last.at &&
                             zab::chain_after(found.last.chain, next) == next.chain;
        broken = follows ? broken : next.at;
        found.last = next.where();
        found.time_ms = next.time_ms;
        ++found.transaction_count;
        return follows;
    });
    if (!read) {
        return unexpected{verification_failure{
            fmt::format("{}: {}", file.string(), read.error()),
            read.error().find(later_version) == std::string::npos}};
    }
    if (broken != zxid{} || read->behind != behind.at || read->last != found.last.at) {
        return unexpected{verification_failure{fmt::format(
            "{}: its transactions do not continue the backup at zxid 0x{:x}{}",
            file.string(),
            behind.at.value,
            advice
        )}};
    }
    return found;
}

bool is_as_listed(const snapshot_facts& proved, const backup_snapshot& listed) {
    return proved.digest == listed.digest && proved.history.applied.at == listed.at &&
           proved.history.time_ms == listed.time_ms;
}

} // namespace

backup_directory::backup_directory(fs::path path, int lock) : path_(std::move(path)), lock_(lock) {}

backup_directory::~backup_directory() {
    if (lock_.is_open()) {
        end_writing();
    }
}

/// Removes the files of a backup that has failed, while this process still has the lock.
void backup_directory::end_writing() {
    std::error_code ignored; // remaining files do no harm: the next backup tries again
    if (is_prepared_) {
        remove_leftovers(list(path_, ignored));
    }
    if (is_prepared_ && manifest_.series.empty()) {
        fs::remove(path_ / manifest_name, ignored);
        fs::remove(path_ / lock_name, ignored);
    }
    if (manifest_.series.empty()) {
        for (const fs::path& each : created_) {
            fs::remove(each, ignored); // not if it contains anything
        }
    }
}

/// Creates what does not exist, and takes the lock.
result<backup_directory, std::string> backup_directory::open_locked(const fs::path& path) {
    std::error_code failed;
    std::vector<fs::path> created;
    for (fs::path each = fs::absolute(path / lock_name, failed);
         each.has_relative_path() && !fs::exists(each, failed);
         each = each.parent_path()) {
        created.push_back(each);
    }
    ownership::make_directories(path, failed);
    const std::string refused = failed ? failed.message() : std::string{};
    backup_directory opened{
        path, ownership::open_or_create((path / lock_name).string(), O_RDWR, 0600)};
    if (!opened.lock_.is_open()) {
        const std::string problem = fmt::format(
            "cannot write to {}: {}",
            path.string(),
            refused.empty() ? std::strerror(errno) : refused
        );
        for (const fs::path& each : created) {
            fs::remove(each, failed);
        }
        return unexpected{problem};
    }

    struct ::stat held {};

    struct ::stat named {};

    // A process that ends without a backup removes the lock file, and another one may be there.
    const int obstacle = ::flock(opened.lock_.get(), LOCK_EX | LOCK_NB) == 0 ? 0 : errno;
    if (obstacle != 0 && obstacle != EWOULDBLOCK) {
        return unexpected{fmt::format(
            "cannot lock {}: {}. Use a file system with locks",
            (path / lock_name).string(),
            std::strerror(obstacle)
        )};
    }
    if (obstacle != 0 || ::fstat(opened.lock_.get(), &held) != 0 ||
        ::stat((path / lock_name).c_str(), &named) != 0 || held.st_ino != named.st_ino) {
        return unexpected{fmt::format(
            "another process is writing a backup to {}: wait until it has finished", path.string()
        )};
    }
    opened.created_ = std::move(created);
    return opened;
}

result<backup_directory, std::string> backup_directory::open(const fs::path& path, purpose of) {
    std::error_code failed;
    auto taken = of == purpose::writing
                     ? open_locked(path)
                     : result<backup_directory, std::string>{backup_directory{path, -1}};
    if (!taken) {
        return taken;
    }
    backup_directory opened{*std::move(taken)};
    if (auto read = opened.read_manifest(); !read) {
        return unexpected{read.error()};
    }
    if (of == purpose::reading && opened.manifest_.series.empty()) {
        // A directory that cannot be read has no backup.
        const std::string lost =
            opened.is_begun_ ? std::string{} : lost_manifest(path, list(path, failed));
        return unexpected{
            lost.empty() ? fmt::format(
                               "there is no backup in {}: name a directory that `conclaved backup` "
                               "has written",
                               path.string()
                           )
                         : lost};
    }
    if (of == purpose::writing) {
        if (auto prepared = opened.prepare(); !prepared) {
            return unexpected{prepared.error()};
        }
        opened.is_prepared_ = true;
    }
    return opened;
}

result<void, std::string> backup_directory::read_manifest() {
    const fs::path file = path_ / manifest_name;
    std::error_code failed;
    is_begun_ = fs::exists(file, failed);
    if (failed) {
        return unexpected{fmt::format("cannot read {}: {}", file.string(), failed.message())};
    }
    if (!is_begun_) {
        return {};
    }
    std::ifstream in{file, std::ios::binary};
    if (!in) {
        return unexpected{fmt::format("cannot read {}: {}", file.string(), std::strerror(errno))};
    }
    const bytes text{std::istreambuf_iterator<char>{in}, {}};
    auto parsed = parse_manifest(text);
    if (!parsed) {
        return unexpected{fmt::format("{}: {}", file.string(), parsed.error())};
    }
    manifest_ = std::move(*parsed);
    return {};
}

result<void, std::string> backup_directory::write_manifest() {
    const auto written = write_text_durably(path_ / manifest_name, to_json(manifest_));
    return written ? result<void, std::string>{}
                   : result<void, std::string>{unexpected{written.error()}};
}

/// Writes an empty manifest first, so that a missing manifest always means a lost one.
result<void, std::string> backup_directory::prepare() {
    std::error_code failed;
    const std::vector<fs::path> found = list(path_, failed);
    if (failed) {
        return unexpected{fmt::format("cannot read {}: {}", path_.string(), failed.message())};
    }
    if (const std::string lost = is_begun_ ? std::string{} : lost_manifest(path_, found);
        !lost.empty()) {
        return unexpected{lost};
    }
    remove_leftovers(found);
    return is_begun_ ? result<void, std::string>{} : write_manifest();
}

/// Removes files that an interrupted backup has left. Other files are never touched.
void backup_directory::remove_leftovers(const std::vector<fs::path>& found) const {
    std::error_code ignored; // they do no harm, and the next backup tries again
    for (const fs::path& each : found) {
        if (each.filename() == scratch_name) {
            fs::remove_all(each, ignored);
        } else if (is_part(each)) {
            fs::remove(each, ignored);
        }
    }
}

std::string backup_directory::describe_unlisted_files() const {
    std::error_code failed;
    std::set<std::string> names;
    for (const fs::path& each : list(path_, failed)) {
        if (is_finished(each)) {
            names.insert(each.filename());
        }
    }
    for (const backup_series& each : manifest_.series) {
        names.erase(each.snapshot.file);
        for (const backup_log& log : each.logs) {
            names.erase(log.file);
        }
    }
    if (names.empty()) {
        return {};
    }
    return fmt::format(
        "{} does not list {}{}, so no restore uses such a file. If that list is an old copy, put "
        "the newest one back. Otherwise, as after a backup that was killed, move the unlisted "
        "files away",
        (path_ / manifest_name).string(),
        *names.begin(),
        names.size() == 1 ? "" : fmt::format(" and {} more", names.size() - 1)
    );
}

std::string backup_directory::find_lost_file() const {
    const auto is_lost = [this](const auto& listed) {
        std::error_code failed;
        return std::cmp_not_equal(fs::file_size(path_ / listed.file, failed), listed.size_bytes);
    };
    const backup_series& last = manifest_.series.back();
    const auto log = std::ranges::find_if(last.logs, is_lost);
    return is_lost(last.snapshot) ? last.snapshot.file : log != last.logs.end() ? log->file : "";
}

result<std::int64_t, std::string> backup_directory::write_new(
    const std::string& file, function_ref<result<void, std::string>(octet_sink)> fetch
) {
    return write_durably(unverified(file), fetch);
}

result<std::int64_t, std::string>
backup_directory::rewrite_new(const std::string& file, converter convert) {
    return write_new(file, [&](octet_sink sink) {
        return convert(unverified(file), path_ / scratch_name, sink);
    });
}

/// Gives a verified file its name, and writes the manifest, which must have the file.
result<void, std::string> backup_directory::publish(const std::string& file) {
    std::error_code failed;
    fs::rename(unverified(file), path_ / file, failed);
    failed = failed ? failed : txnlog::posix_file_system{}.sync_directory(path_);
    result<void, std::string> written =
        failed ? unexpected{fmt::format(
                     "cannot write {}: {}", (path_ / file).string(), failed.message()
                 )}
               : write_manifest();
    if (!written && read_manifest() && !lists(manifest_, file)) {
        fs::remove(path_ / file, failed); // otherwise `describe_unlisted_files` names it
    }
    return written;
}

result<backup_snapshot, std::string>
backup_directory::add_snapshot(const std::string& file, std::int64_t size) {
    const auto proved = prove_snapshot(unverified(file), path_ / scratch_name);
    if (!proved) {
        return unexpected{proved.error().text};
    }
    const std::string cluster = cluster_text(proved->history.password_key);
    if (!manifest_.series.empty() && manifest_.cluster != cluster) {
        return unexpected{fmt::format(
            "{} holds backups of another ensemble or tenant: use another directory", path_.string()
        )};
    }
    manifest_.cluster = cluster;
    backup_series added;
    added.snapshot = {
        file,
        proved->history.applied.at,
        proved->history.time_ms,
        proved->digest,
        size,
        proved->node_count,
        proved->key_count};
    manifest_.series.push_back(added);
    if (auto written = publish(file); !written) {
        return unexpected{written.error()};
    }
    return added.snapshot;
}

result<backup_log, std::string>
backup_directory::add_log(const std::string& file, std::int64_t size) {
    auto proved = prove_log(
        unverified(file),
        manifest_.series.back().end(),
        ": the server has a different history. Use another directory for its backups"
    );
    if (!proved) {
        return unexpected{proved.error().text};
    }
    if (proved->transaction_count == 0) {
        return *proved; // the file is a leftover
    }
    proved->file = file;
    proved->size_bytes = size;
    manifest_.series.back().logs.push_back(*proved);
    if (auto written = publish(file); !written) {
        return unexpected{written.error()};
    }
    return *proved;
}

result<void, std::string> backup_directory::remove_series(const std::vector<std::size_t>& places) {
    std::vector<std::string> files;
    for (auto place = places.rbegin(); place != places.rend(); ++place) {
        const auto series = manifest_.series.begin() + static_cast<std::ptrdiff_t>(*place);
        files.push_back(series->snapshot.file);
        std::ranges::transform(series->logs, std::back_inserter(files), &backup_log::file);
        manifest_.series.erase(series);
    }
    // The manifest goes first, so that it never lists a file that is gone.
    result<void, std::string> outcome = write_manifest();
    if (!outcome) {
        return outcome;
    }
    for (const std::string& each : files) {
        std::error_code failed;
        if (is_name_of_file(each) && !lists(manifest_, each)) {
            fs::remove(path_ / each, failed);
        }
        if (failed) {
            outcome = unexpected{
                fmt::format("cannot delete {}: {}", (path_ / each).string(), failed.message())};
        }
    }
    return outcome;
}

std::vector<verification_failure> backup_directory::verify() const {
    std::vector<verification_failure> wrong;
    const auto scratch = temporary_directory::make();
    if (!scratch) {
        return {verification_failure{scratch.error(), false}};
    }
    for (const backup_series& each : manifest_.series) {
        const auto proved =
            prove_snapshot(path_ / each.snapshot.file, scratch->path() / scratch_name);
        if (!proved) {
            wrong.push_back(proved.error());
        } else if (!is_as_listed(*proved, each.snapshot)) {
            wrong.push_back({fmt::format(
                "{}: its zxid, time or digest differs from the one in {}",
                each.snapshot.file,
                manifest_name
            )});
        }
        zab::position end = each.snapshot.at;
        for (const backup_log& log : each.logs) {
            const auto read = prove_log(path_ / log.file, end);
            if (!read) {
                wrong.push_back(read.error());
            } else if (read->last != log.last || read->time_ms != log.time_ms) {
                wrong.push_back({fmt::format(
                    "{}: its last transaction differs from the one in {}", log.file, manifest_name
                )});
            }
            end = log.last;
        }
    }
    return wrong;
}

} // namespace conclave::maintenance
