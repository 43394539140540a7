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

/// Reads the write-ahead log of a running etcd, from one entry on.
class log_tail {
public:
    log_tail(std::filesystem::path directory, std::uint64_t applied_index)
        : directory_(std::move(directory)), applied_index_(applied_index), log_(applied_index) {}

    /// Reads the new records.
    /// @return false if the log has more: a record that is being written, or a damaged one
    /// @throws refusal if a file or an entry is missing
    [[nodiscard]] bool advance();

    [[nodiscard]] const etcd_log& log() const { return log_; }

    [[nodiscard]] std::uint64_t applied_index() const { return applied_index_; }

private:
    std::filesystem::path directory_;
    std::uint64_t applied_index_;
    etcd_log log_;
    std::filesystem::path file_;
    std::uint64_t offset_ = 0;
};

/// Returns the newest file `member/snap/*.snap` beside a database, if there is one.
[[nodiscard]] std::optional<std::filesystem::path>
newest_raft_snapshot(const std::filesystem::path& database);

} // namespace conclave::migration
