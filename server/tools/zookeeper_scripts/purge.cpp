#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_listing.hpp"
#include "server/tools/zookeeper_scripts/java_text.hpp"
#include "server/tools/zookeeper_scripts/tools.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave::zookeeper_scripts {

namespace {

using maintenance::named_file;

constexpr std::string_view purge_usage =
    "Usage:\n"
    "PurgeTxnLog dataLogDir [snapDir] -n count\n"
    "\tdataLogDir -- path to the txn log directory\n"
    "\tsnapDir -- path to the snapshot directory\n"
    "\tcount -- the number of old snaps/logs you want to keep, value should be greater than or "
    "equal to 3\n";

constexpr int count_min = 3;

/// ZooKeeper's message about a wrong argument; empty if there is none. All arguments are checked in
/// their order.
std::string problem_of(const std::vector<std::string>& arguments) {
    for (std::size_t index = 0; index + 2 < arguments.size(); ++index) {
        std::error_code failed;
        if (!std::filesystem::exists(arguments[index], failed)) {
            const std::string whole = std::filesystem::absolute(arguments[index], failed);
            return fmt::format("Path '{}' does not exist. \n", whole);
        }
    }
    const auto count = text::to_number<int>(arguments.back());
    if (!count) {
        return fmt::format("'{}' can not be parsed to integer.\n", arguments.back());
    }
    return *count < count_min ? "count should be greater than or equal to 3\n" : "";
}

void remove(const named_file& file) {
    struct ::stat facts {};

    ::stat(file.path.c_str(), &facts);
    const std::int64_t changed_ms = std::int64_t{facts.st_mtime} * 1000;
    fmt::print("Removing file: {}\t{}\n", java_time(changed_ms, medium_layout), file.path);
    if (::unlink(file.path.c_str()) != 0) {
        fmt::print(stderr, "Failed to remove {}: {}\n", file.path, std::strerror(errno));
    }
}

/// ZooKeeper's files are in "version-2" only. Files elsewhere may have the same names.
maintenance::zookeeper_listing files_in(const std::string& directory) {
    return maintenance::list_zookeeper_files(directory + "/version-2", "");
}

/// A snapshot whose end is missing does not count: a server could not start from it.
bool is_complete(const named_file& snapshot) {
    constexpr std::string_view seal_end{"\0\0\0\1/", 5};
    if (!maintenance::is_zookeeper_snapshot(snapshot.path)) {
        return false;
    }
    std::ifstream in{snapshot.path, std::ios::binary};
    std::array<char, seal_end.size()> last{};
    in.seekg(-static_cast<std::streamoff>(last.size()), std::ios::end);
    in.read(last.data(), last.size());
    const bool is_compressed = snapshot.path.ends_with(".gz") || snapshot.path.ends_with(".snappy");
    return is_compressed || std::string_view{last.data(), last.size()} == seal_end;
}

/// Keeps the newest `count` snapshots and all logs that a server needs to start from the oldest of
/// them: its first transactions may be in a log that begins before the snapshot.
void purge(const std::string& log_directory, const std::string& snapshot_directory, int count) {
    const auto snapshots = files_in(snapshot_directory).snapshots;
    const auto logs = files_in(log_directory).logs;
    std::optional<zxid> oldest_kept;
    for (auto each = snapshots.rbegin(); each != snapshots.rend() && count > 0; ++each) {
        if (is_complete(*each)) {
            oldest_kept = each->at;
            --count;
        }
    }
    if (!oldest_kept) {
        return;
    }
    const auto first_needed = std::find_if(logs.rbegin(), logs.rend(), [&](const named_file& log) {
        return log.at <= *oldest_kept;
    });
    if (first_needed != logs.rend()) {
        std::for_each(logs.begin(), first_needed.base() - 1, remove);
    }
    const auto first_kept =
        std::find_if(snapshots.begin(), snapshots.end(), [&](const named_file& snapshot) {
            return snapshot.at >= *oldest_kept;
        });
    std::for_each(snapshots.begin(), first_kept, remove);
}

} // namespace

int run_purge(const std::vector<std::string>& arguments) {
    if (arguments.size() < 3 || arguments.size() > 4) {
        fmt::print("{}", purge_usage);
        return exit_failed;
    }
    const std::string problem = problem_of(arguments);
    if (!problem.empty() || *(arguments.end() - 2) != "-n") {
        fmt::print(stderr, "{}", problem);
        fmt::print("{}", purge_usage);
        return exit_failed;
    }
    purge(
        arguments.front(),
        arguments.size() == 4 ? arguments[1] : arguments.front(),
        *text::to_number<int>(arguments.back())
    );
    return 0;
}

} // namespace conclave::zookeeper_scripts
