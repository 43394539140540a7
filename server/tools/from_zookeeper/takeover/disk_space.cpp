#include "server/tools/from_zookeeper/takeover/disk_space.hpp"

#include "server/tools/from_zookeeper/takeover/refusal.hpp"

#include <sys/stat.h>

namespace conclave::takeover {

/// Pages of a B-tree may be half empty, and a commit keeps the pages that it replaces.
std::int64_t copy_size_of(const census& counted) {
    constexpr std::int64_t node_overhead = 100;
    return 3 * (counted.data_size + counted.node_count * node_overhead);
}

std::filesystem::path nearest_existing(const std::filesystem::path& path) {
    std::error_code failed;
    std::filesystem::path existing = std::filesystem::absolute(path);
    while (!std::filesystem::exists(existing, failed) && existing.has_relative_path()) {
        existing = existing.parent_path();
    }
    return existing;
}

void require_space(const std::filesystem::path& path, std::int64_t size) {
    constexpr std::int64_t mebibyte = 1 << 20;
    constexpr std::int64_t reserve = 128 * mebibyte; // ZooKeeper extends its log by 64 MiB at once
    std::error_code failed;
    const std::filesystem::path existing = nearest_existing(path);
    const auto free = static_cast<std::int64_t>(std::filesystem::space(existing, failed).available);
    if (!failed && free < size + reserve) {
        refuse(
            "the disk of {} is too full: {} MiB are free, and {} MiB are needed. Free some space",
            path.string(),
            free / mebibyte,
            (size + reserve) / mebibyte
        );
    }
}

void require_space_to_start(const follower_settings& settings, std::int64_t copy_size) {
    const auto device_of = [](const std::filesystem::path& path) {
        struct ::stat found {};
        return ::stat(nearest_existing(path).c_str(), &found) == 0 ? found.st_dev : 0;
    };
    const std::filesystem::path& data = settings.folder.data_directory;
    const bool is_one_disk = device_of(data) == device_of(settings.log_directory);
    require_space(data, copy_size + (is_one_disk ? settings.log_size : 0));
    if (!is_one_disk) {
        require_space(settings.log_directory, settings.log_size);
    }
}

} // namespace conclave::takeover
