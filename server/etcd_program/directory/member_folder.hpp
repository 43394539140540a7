/// The places of a member's files, and the changes that a start makes to them
/// (docs/formats/named-members.md).
///
/// All files belong inside the folder `member`, because scripts for etcd delete, move, copy and
/// restore that folder. Release 0.3.0 kept them beside it, where they stay until a move is safe.
#pragma once

#include <conclave/function_ref.hpp>

#include <filesystem>
#include <optional>

namespace conclave::as_etcd {

/// The commands need the lock of the data directory. They throw `std::runtime_error` with a
/// sentence for the operator.
class member_folder {
public:
    /// Finds the layout, and changes nothing.
    /// @param log_directory  that of --wal-dir; the data directory if there is none
    member_folder(std::filesystem::path data_directory, const std::filesystem::path& log_directory);

    /// Puts the files of an interrupted move back beside their data.
    void undo_move() const;

    /// Deletes the store of an interrupted import, which has served no client.
    void discard_import() const;

    /// Renames a log that --wal-dir has kept from earlier data, while `fill` supplies other data.
    /// If `fill` throws, the log gets its name back.
    void replace_data(function_ref<void()> fill) const;

    /// Moves the data of release 0.3.0 in, and keeps upstream etcd from starting here. The member
    /// can serve without either, so a failure only logs a warning, and the next start tries again.
    void complete_layout();

    [[nodiscard]] const std::filesystem::path& root() const { return root_; }

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

    /// True for the layout of release 0.3.0.
    [[nodiscard]] bool is_beside() const { return is_beside_; }

    /// The directory with the folder `conclave` and the member record.
    [[nodiscard]] const std::filesystem::path& home() const { return is_beside_ ? root_ : path_; }

    /// The directory whose folder `conclave` has the log.
    [[nodiscard]] std::filesystem::path log_directory() const {
        return other_log_.value_or(home());
    }

    [[nodiscard]] std::filesystem::path etcd_log() const {
        return other_log_.value_or(path_ / "wal");
    }

    /// This file exists if the last start had --force-new-cluster.
    [[nodiscard]] std::filesystem::path force_mark() const { return home() / "conclave-forced"; }

    [[nodiscard]] bool has_own_data() const;

private:
    [[nodiscard]] const char* obstacle_to_move() const;
    void move_in();

    std::filesystem::path root_;
    std::filesystem::path path_ = root_ / "member";
    bool is_beside_ = false;
    std::optional<std::filesystem::path> other_log_;
};

} // namespace conclave::as_etcd
