#include "server/tools/from_zookeeper/import/zookeeper_listing.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <string_view>
#include <utility>

namespace conclave::maintenance {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view snapshot_prefix = "snapshot.";
constexpr std::string_view log_prefix = "log.";

std::optional<zxid> zxid_in(std::string_view name, std::string_view prefix) {
    if (!name.starts_with(prefix)) {
        return std::nullopt;
    }
    name.remove_prefix(prefix.size());
    for (const std::string_view suffix : {".gz", ".snappy"}) {
        if (name.ends_with(suffix)) {
            name.remove_suffix(suffix.size());
        }
    }
    const auto number = text::to_number<std::uint64_t>(name, 16);
    return number ? std::optional{zxid{static_cast<std::int64_t>(*number)}} : std::nullopt;
}

fs::path version_folder(const std::string& given) {
    std::error_code failed;
    const fs::path below = fs::path{given} / "version-2";
    return fs::is_directory(below, failed) ? below : fs::path{given};
}

/// A number in a file of its own: the epochs of an ensemble.
std::uint32_t number_in(const fs::path& file) {
    std::ifstream in{file};
    std::uint32_t number = 0;
    return in >> number ? number : 0;
}

void add_folder(const std::string& given, zookeeper_listing& to) {
    const fs::path folder = version_folder(given);
    std::error_code failed;
    const bool is_known =
        std::any_of(to.folders.begin(), to.folders.end(), [&](const std::string& known) {
            return fs::equivalent(known, folder, failed);
        });
    if (is_known) {
        return;
    }
    failed.clear();
    to.folders.push_back(folder.string());
    for (const fs::directory_entry& each : fs::directory_iterator{folder, failed}) {
        const std::string name = each.path().filename().string();
        if (const auto snapshot = zxid_in(name, snapshot_prefix)) {
            to.snapshots.push_back({*snapshot, each.path().string()});
        } else if (const auto log = zxid_in(name, log_prefix)) {
            to.logs.push_back({*log, each.path().string()});
        }
    }
    if (failed) {
        to.problem = fmt::format("{} cannot be read: {}", folder.string(), failed.message());
    }
    to.epoch =
        std::max({to.epoch, number_in(folder / "currentEpoch"), number_in(folder / "acceptedEpoch")}
        );
}

void sort(std::vector<named_file>& files) {
    std::sort(files.begin(), files.end(), [](const named_file& left, const named_file& right) {
        return std::pair{left.at, left.path} < std::pair{right.at, right.path};
    });
}

} // namespace

zookeeper_listing
list_zookeeper_files(const std::string& data_directory, const std::string& log_directory) {
    zookeeper_listing found;
    add_folder(data_directory, found);
    if (!log_directory.empty()) {
        add_folder(log_directory, found);
    }
    sort(found.snapshots);
    sort(found.logs);
    return found;
}

zookeeper_listing list_one_snapshot(const std::string& path, const std::string& log_directory) {
    zookeeper_listing found;
    if (!log_directory.empty()) {
        add_folder(log_directory, found);
        sort(found.logs);
    }
    const std::string name = fs::path{path}.filename().string();
    found.snapshots = {{zxid_in(name, snapshot_prefix).value_or(zxid{}), path}};
    return found;
}

} // namespace conclave::maintenance
