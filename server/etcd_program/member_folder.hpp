/// Keeps all files of a member inside the folder `member`. Scripts for etcd delete, move, copy and
/// restore that folder, and each such step must have etcd's effect or end the start.
#pragma once

#include "server/etcd_program/member_record.hpp"

#include <conclave/function_ref.hpp>

#include <filesystem>
#include <optional>

namespace conclave::as_etcd {

/// The caller must hold the lock of the data directory. The commands throw `std::runtime_error`
/// with a sentence for the operator.
class member_folder {
public:
    /// @param log_directory  that of --wal-dir; the data directory if there is none
    member_folder(std::filesystem::path data_directory, const std::filesystem::path& log_directory);

    /// Moves the files of release 0.3.0 in, discards an interrupted import, and checks that the
    /// folder has one set of data.
    /// @param joins  the member is started with --initial-cluster-state=existing
    /// @return the record; nothing if it is missing or Conclave has no data here
    [[nodiscard]] std::optional<member_record> open(bool joins);

    /// Refuses to begin an empty cluster beside the remains of earlier data.
    void check_empty_start() const;

    /// Renames a log that --wal-dir has kept from earlier data, while `fill` supplies other data.
    /// If `fill` throws, the log gets its name back.
    void replace_data(function_ref<void()> fill) const;

    /// From now on, etcd's program does not start here.
    void guard() const;

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

    /// The directory with the folder `conclave` and the record, as `open` has found it.
    [[nodiscard]] const std::filesystem::path& home() const { return home_; }

    /// The directory whose folder `conclave` has the log.
    [[nodiscard]] std::filesystem::path log_directory() const { return other_log_.value_or(home_); }

    [[nodiscard]] bool has_own_data() const;

private:
    void move_files_in(bool joins);
    void discard_import() const;
    void check_guard() const;

    [[nodiscard]] std::filesystem::path etcd_log() const {
        return other_log_.value_or(path_ / "wal");
    }

    const std::filesystem::path root_;
    const std::filesystem::path path_ = root_ / "member";
    std::filesystem::path home_ = path_;
    std::optional<std::filesystem::path> other_log_;
};

} // namespace conclave::as_etcd
