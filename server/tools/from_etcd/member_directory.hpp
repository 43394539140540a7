/// Finds and reads the files in the folder `member` of etcd's data directory.
#pragma once

#include "server/tools/from_etcd/etcd_log.hpp"
#include "server/tools/from_etcd/refusal.hpp"

#include <filesystem>
#include <optional>

namespace conclave::migration {

/// Runs `read`, and names the file if it is damaged.
auto reading(const std::filesystem::path& file, auto read) {
    try {
        return read();
    } catch (const damage& found) {
        refuse(
            "{} is damaged: {}. Take a new snapshot with etcdctl snapshot save, or use the files "
            "of another member. After a crash, let etcd repair its files: start it, and stop it",
            file.string(),
            found.what()
        );
    }
}

/// Reads all files of the write-ahead log.
/// @throws refusal
[[nodiscard]] etcd_log
read_log(const std::filesystem::path& directory, std::uint64_t applied_index);

/// Returns the newest file `member/snap/*.snap` beside a database, if there is one.
[[nodiscard]] std::optional<std::filesystem::path>
newest_raft_snapshot(const std::filesystem::path& database);

} // namespace conclave::migration
