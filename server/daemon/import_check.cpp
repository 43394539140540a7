#include "server/daemon/import_check.hpp"

#include "server/disk/store/durable_directory.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <optional>

namespace conclave {

namespace {

using file_time = std::filesystem::file_time_type;

/// Describes writes of the old server that the import lacks.
struct missed_writes {
    file_time last_at; ///< never before the end of the import
    std::string text;
};

/// Returns the earliest possible time for a file that is gone.
file_time changed_at(const std::filesystem::path& file) {
    std::error_code ignored;
    return std::filesystem::last_write_time(file, ignored);
}

/// ZooKeeper begins a new log at each start, and names it after its first transaction.
std::optional<file_time>
last_write_after(const std::filesystem::path& folder, std::uint64_t newest) {
    constexpr std::string_view prefix = "log.";
    std::optional<file_time> last;
    std::error_code ignored; // ZooKeeper's files may be gone
    for (const auto& each : std::filesystem::directory_iterator{folder, ignored}) {
        const std::string name = each.path().filename();
        if (name.starts_with(prefix) &&
            text::to_number<std::uint64_t>(name.substr(prefix.size()), 16) > newest) {
            last = std::max(last.value_or(file_time::min()), changed_at(each.path()));
        }
    }
    return last;
}

/// Checks a line of `open_log_text`. A ZooKeeper that was running has appended to that log.
std::optional<file_time> last_write_to_open_log(const std::string& line) {
    const std::filesystem::path log = line.substr(line.find(' ') + 1);
    std::error_code ignored; // ZooKeeper's files may be gone
    if (!std::filesystem::is_regular_file(log, ignored) || open_log_text(log) == line + '\n') {
        return std::nullopt;
    }
    return changed_at(log);
}

std::optional<missed_writes> find_outdated_import(const configuration::settings& configured) {
    const std::filesystem::path note = import_source_file(configured.data_directory);
    std::ifstream file{note};
    std::string line;
    std::getline(file, line);
    const auto newest = text::to_number<std::uint64_t>(line, 16);
    while (newest && std::getline(file, line)) {
        const bool is_folder = line.starts_with('/');
        const std::optional<file_time> written =
            is_folder ? last_write_after(line, *newest) : last_write_to_open_log(line);
        if (!written) {
            continue;
        }
        return missed_writes{
            std::max(*written, changed_at(note)),
            fmt::format(
                "ZooKeeper has written to {} since the import, so this server lacks those writes. "
                "To get them, stop ZooKeeper, remove {} on all servers and import again. That "
                "discards every write that Conclave has accepted since the import. To keep the "
                "data of this server instead, remove {}",
                line.substr(is_folder ? 0 : line.find(' ') + 1),
                note.parent_path().string(),
                note.string()
            )};
    }
    return std::nullopt;
}

std::optional<missed_writes> find_outdated_snapshot(const configuration::settings& configured) {
    const std::filesystem::path note = etcd_beside_file(configured.data_directory);
    std::ifstream file{note};
    std::string time;
    std::string database;
    std::getline(std::getline(file, time), database);
    if (std::error_code ignored; !std::filesystem::is_regular_file(database, ignored) ||
                                 etcd_beside_text(database, true).starts_with(time + '\n')) {
        return std::nullopt;
    }
    return missed_writes{
        std::max(changed_at(database), changed_at(note)),
        fmt::format(
            "the imported data is older than etcd's data in {}, or etcd has run since. To keep its "
            "later writes, stop etcd, remove {} on all servers, and import etcd's directory. That "
            "discards every write that Conclave has accepted since the import. To discard etcd's "
            "later writes instead, remove {}",
            database,
            note.parent_path().string(),
            note.string()
        )};
}

} // namespace

std::filesystem::path etcd_beside_file(const std::string& data_directory) {
    return std::filesystem::path{data_directory} / "conclave" / "etcd-beside";
}

std::string etcd_beside_text(const std::filesystem::path& database, bool is_current) {
    const auto changed =
        std::chrono::file_clock::to_sys(std::filesystem::last_write_time(database));
    return fmt::format(
        "{}\n{}\n",
        is_current ? changed.time_since_epoch().count() : 0,
        std::filesystem::absolute(database).string()
    );
}

std::filesystem::path import_source_file(const std::string& data_directory) {
    return std::filesystem::path{data_directory} / "conclave" / "import-source";
}

std::string import_source_text(zxid newest, const std::vector<std::string>& folders) {
    std::string text = fmt::format("{:x}\n", newest.value);
    for (const std::string& each : folders) {
        text += std::filesystem::absolute(each).string() + '\n';
    }
    return text;
}

std::string open_log_text(const std::filesystem::path& log) {
    const auto changed = std::chrono::file_clock::to_sys(std::filesystem::last_write_time(log));
    return fmt::format(
        "{} {}\n", changed.time_since_epoch().count(), std::filesystem::absolute(log).string()
    );
}

void read_import_facts(const configuration::settings& configured, startup::migration_facts& into) {
    const auto folder = import_source_file(configured.data_directory).parent_path();
    if (store::has_unfinished_import(folder)) {
        into.bad_import = fmt::format(
            "an import, restore or mirror into {} is still running or was killed. Let it finish; "
            "or remove {} and repeat it",
            configured.data_directory,
            folder.string()
        );
        return;
    }
    for (const auto find : {find_outdated_import, find_outdated_snapshot}) {
        if (const std::optional<missed_writes> missed = find(configured)) {
            const bool has_moved_on = changed_at(folder / "checkpoint/data.mdb") > missed->last_at;
            (has_moved_on ? into.stray_source : into.bad_import) = missed->text;
        }
    }
}

} // namespace conclave
