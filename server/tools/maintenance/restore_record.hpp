/// Records the restores from a backup, so that each restore uses higher zxids than the ones before.
#pragma once

#include "server/system/sockets/sockets.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace conclave::maintenance {

/// One restore, of all servers of the ensemble together.
struct restored_once {
    zxid restored;                 ///< the newest transaction of the restored state
    zxid goes_on_behind;           ///< new zxids started after this one
    std::vector<std::string> into; ///< the data directories, as `data_directory_name` names them
};

/// More than any ensemble uses between a backup and its loss: an epoch passes with each election,
/// and with each start of a server alone.
inline constexpr std::uint32_t epochs_per_restore = std::uint32_t{1} << 20U;

/// The epoch in which restored servers continue, given the earlier restores, oldest first.
///
/// The servers of an ensemble are restored one after the other. So a restore to the same zxid as
/// the last one, and to a data directory that was not part of it, belongs to it and gets the same
/// epoch. Any other restore gets an epoch after all epochs of the backup (up to `newest`) and of
/// the earlier restores.
///
/// `epochs`: use the epoch that is this many after the restored zxid instead.
/// @return an error message if that epoch may have been used before, or there are none left
[[nodiscard]] result<epoch, std::string> next_epoch(
    const std::vector<restored_once>& before,
    zxid restored,
    epoch newest,
    const std::string& into,
    std::optional<std::uint32_t> epochs
);

/// Host and path of a data directory: unique among the servers that share a backup.
[[nodiscard]] std::string data_directory_name(const std::filesystem::path& data_directory);

/// Why the record cannot be read. A record of a later version must not be ignored: a restore by
/// that version would not know about this one.
struct record_problem {
    std::string text;
    bool is_of_later_version = false;
};

/// The file restores.json of a backup (docs/formats/backup.md). One process at a time can open it;
/// others wait.
class restore_record {
public:
    /// @return an error if the file cannot be read, or the directory is not writable
    [[nodiscard]] static result<restore_record, record_problem>
    open(const std::filesystem::path& backup);

    [[nodiscard]] const std::vector<restored_once>& all() const { return all_; }

    /// Adds the data directory to the last restore if its zxids are the same; otherwise adds a new
    /// restore. Durable when it returns.
    [[nodiscard]] result<void, std::string>
    add(zxid restored, zxid goes_on_behind, const std::string& into);

    /// Reverts the last `add`, because the restore failed.
    void take_back();

private:
    restore_record(std::filesystem::path file, fence::descriptor lock);

    [[nodiscard]] result<void, record_problem> read();
    [[nodiscard]] result<void, std::string> write() const;

    std::filesystem::path file_;
    fence::descriptor lock_;
    std::vector<restored_once> all_;
    std::vector<restored_once> before_; ///< `all_` before the last `add`
};

[[nodiscard]] std::string to_json(const std::vector<restored_once>& all);

/// @return an error if `text` is not a record of a supported format
[[nodiscard]] result<std::vector<restored_once>, record_problem> parse_restores(bytes_view text);

} // namespace conclave::maintenance
