/// The state that a backup holds at some moment.
#pragma once

#include "server/tools/maintenance/backup_directory.hpp"
#include "server/tools/maintenance/checkpoint_builder.hpp"
#include "server/tools/maintenance/history_replay.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

namespace conclave::maintenance {

/// How far to go; without both: everything.
struct backup_target {
    std::optional<zxid> at; ///< nothing later than this
    std::optional<std::int64_t>
        time_ms; ///< nothing behind the last one of this time (written_by.hpp)
};

/// @return a sentence if the backup begins behind the target, or ends before the zxid
[[nodiscard]] result<void, std::string>
holds(const backup_directory& from, const backup_target& target);

/// A checkpoint that was built of a snapshot, which is proved, and of the logs behind it, whose
/// changes are in memory until they are saved.
class backup_state {
public:
    /// Builds it at `checkpoint`, which must not exist. Precondition: the backup holds the target.
    /// @return a sentence that says what is wrong
    /// @throws rows::corrupt_state
    [[nodiscard]] static result<std::unique_ptr<backup_state>, std::string> build(
        const backup_directory& from,
        const backup_target& target,
        const std::filesystem::path& checkpoint
    );

    /// The same for a file with a snapshot stream.
    [[nodiscard]] static result<std::unique_ptr<backup_state>, std::string>
    load_file(const std::filesystem::path& file, const std::filesystem::path& checkpoint);

    [[nodiscard]] const core::applied_state& state() const { return replaying_.state(); }

    /// Without a name, it is `default` if the backup has no other tenant.
    /// @return otherwise a sentence that lists the tenants, and advises `option`
    [[nodiscard]] result<core::tenant_state*, std::string>
    find_tenant(bytes_view name, bytes_view option);

    [[nodiscard]] const std::string& snapshot_file() const { return snapshot_file_; }

    [[nodiscard]] std::int64_t replayed_count() const { return replayed_count_; }

    /// A line about what the operator should know; empty without.
    [[nodiscard]] const std::string& note() const { return note_; }

    /// Saves everything, as reaching as far as `row` says.
    [[nodiscard]] result<void, std::string> save(const replica::history_row& row) {
        return replaying_.save(row);
    }

private:
    explicit backup_state(std::unique_ptr<checkpoint_builder> opened);

    [[nodiscard]] result<void, std::string> replay(
        const backup_directory& from,
        const backup_series& of,
        zxid end,
        std::optional<std::int64_t> wanted_time_ms
    );

    std::unique_ptr<checkpoint_builder> opened_;
    history_replay replaying_;
    std::string snapshot_file_;
    std::int64_t replayed_count_ = 0;
    std::string note_;
};

} // namespace conclave::maintenance
