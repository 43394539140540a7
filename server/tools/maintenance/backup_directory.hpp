/// A backup on disk: snapshots, the transactions after them, and a manifest that lists the valid
/// files (docs/formats/backup.md).
#pragma once

#include "server/core/zab/entry.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace conclave::maintenance {

struct backup_snapshot {
    std::string file;
    zab::position at;
    std::int64_t time_ms = 0; ///< of its newest transaction
    std::string digest;       ///< of the whole state, hexadecimal
    std::int64_t size_bytes = 0;
    std::int64_t node_count = 0;
    std::int64_t key_count = 0; ///< of etcd clients
};

/// Transactions without a gap, which continue the snapshot or log before it in the manifest.
struct backup_log {
    std::string file;
    zxid behind;
    zab::position last;
    std::int64_t time_ms = 0; ///< of its newest transaction
    std::int64_t size_bytes = 0;
    std::int64_t transaction_count = 0;
};

/// A snapshot, and the logs that continue it.
struct backup_series {
    backup_snapshot snapshot;
    std::vector<backup_log> logs;

    /// The position of the newest transaction.
    [[nodiscard]] const zab::position& end() const {
        return logs.empty() ? snapshot.at : logs.back().last;
    }

    [[nodiscard]] std::int64_t end_time_ms() const {
        return logs.empty() ? snapshot.time_ms : logs.back().time_ms;
    }

    /// True if the server of this series had not reached the end of the earlier one. A lower zxid
    /// with a later time belongs to data that an operator has put back after a restore.
    [[nodiscard]] bool lags_behind(const backup_series& earlier) const {
        return end().at < earlier.end().at && end_time_ms() <= earlier.end_time_ms();
    }
};

struct backup_manifest {
    std::string cluster; ///< hexadecimal: only backups of one ensemble share a directory
    std::vector<backup_series> series; ///< oldest first
};

/// Receives bytes as they arrive. Returns false to stop.
using octet_sink = function_ref<bool(bytes_view)>;

/// The directory of a backup. Only one process at a time can open it for writing.
///
/// A file is valid if the manifest lists it; it is complete, verified and durable by then. The
/// manifest is replaced atomically. Opening the directory for writing removes the files that an
/// interrupted backup has left, which end in ".part". Unlisted files always stay, because the
/// manifest may be lost or an old copy. A directory in which no backup was ever completed is left
/// as it was found.
class backup_directory {
public:
    enum class purpose { reading, writing };

    /// Opens the directory. For writing, it is created if it does not exist.
    [[nodiscard]] static result<backup_directory, std::string>
    open(const std::filesystem::path& path, purpose of);

    backup_directory(backup_directory&&) noexcept = default;
    backup_directory& operator=(backup_directory&&) = delete;
    ~backup_directory();

    [[nodiscard]] const backup_manifest& manifest() const { return manifest_; }

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

    /// Writes the bytes from `fetch` to a new file, durably. @return its size
    [[nodiscard]] result<std::int64_t, std::string>
    write_new(const std::string& file, function_ref<result<void, std::string>(octet_sink)> fetch);

    /// Gets a file, a directory for its own use, and the sink for the new content.
    using converter = result<void, std::string> (*)(
        const std::filesystem::path&, const std::filesystem::path&, octet_sink
    );

    /// Replaces the content of a new file. @return its size
    [[nodiscard]] result<std::int64_t, std::string>
    rewrite_new(const std::string& file, converter convert);

    /// Verifies a new snapshot by building its state, and adds it to the manifest.
    [[nodiscard]] result<backup_snapshot, std::string>
    add_snapshot(const std::string& file, std::int64_t size);

    /// Verifies that a new log continues the newest series, and adds it to the manifest. A log
    /// without transactions is removed.
    [[nodiscard]] result<backup_log, std::string>
    add_log(const std::string& file, std::int64_t size);

    /// Removes series, given by their places in the manifest in ascending order, and their files.
    [[nodiscard]] result<void, std::string> remove_series(const std::vector<std::size_t>& places);

    /// Returns a sentence about the finished files that the manifest lacks; empty if it has all.
    [[nodiscard]] std::string describe_unlisted_files() const;

    /// Returns a file of the last series that is missing or has another size; empty if there is
    /// none.
    [[nodiscard]] std::string find_lost_file() const;

    /// Verifies every file again. @return the files that are damaged or could not be verified
    [[nodiscard]] std::vector<verification_failure> verify() const;

private:
    backup_directory(std::filesystem::path path, int lock);

    [[nodiscard]] static result<backup_directory, std::string>
    open_locked(const std::filesystem::path& path);

    [[nodiscard]] result<void, std::string> read_manifest();
    [[nodiscard]] result<void, std::string> write_manifest();
    [[nodiscard]] result<void, std::string> prepare();
    [[nodiscard]] result<void, std::string> publish(const std::string& file);
    void remove_leftovers(const std::vector<std::filesystem::path>& found) const;
    void end_writing();

    [[nodiscard]] std::filesystem::path unverified(const std::string& file) const {
        return path_ / (file + ".part");
    }

    std::filesystem::path path_;
    fence::descriptor lock_;
    bool is_begun_ = false;    ///< there is a manifest
    bool is_prepared_ = false; ///< for writing: it has a manifest, and no leftovers
    /// The lock file and directories that did not exist, innermost first.
    std::vector<std::filesystem::path> created_;
    backup_manifest manifest_;
};

[[nodiscard]] std::string to_json(const backup_manifest& manifest);

/// @return an error message if `text` is not a manifest of a supported format
[[nodiscard]] result<backup_manifest, std::string> parse_manifest(bytes_view text);

} // namespace conclave::maintenance
