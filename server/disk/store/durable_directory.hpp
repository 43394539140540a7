/// Directories that appear whole or not at all, also across a power loss.
#pragma once

#include "server/disk/store/store_error.hpp"

#include <conclave/result.hpp>

#include <filesystem>

namespace conclave::store {

/// Where a directory is prepared before it takes its place: "<directory>.staging", beside it so
/// that a rename suffices.
[[nodiscard]] std::filesystem::path staging_of(const std::filesystem::path& directory);

/// Removes what an interrupted preparation left behind, then makes an empty staging directory. The
/// parent directory must exist: whoever makes that one makes its name durable.
[[nodiscard]] result<void, store_error> make_staging(const std::filesystem::path& directory);

/// Removes the staging directory, if there is one. Failure is no error: the next preparation tries
/// again.
void remove_staging(const std::filesystem::path& directory) noexcept;

enum class replacing : bool { forbidden, allowed };

/// Gives the staging directory the place of `directory` in one atomic step and makes that durable.
/// The files in it must be durable already. What stood there before is removed when
/// `replacing::allowed`, else the call fails. Where the file system cannot exchange two directories
/// at once, replacing takes two steps, and `settle_replacement` completes one that was interrupted.
[[nodiscard]] result<void, store_error>
install_staging(const std::filesystem::path& directory, replacing existing);

/// As `install_staging`, of the directory `from`, which lies beside `directory`.
[[nodiscard]] result<void, store_error> install_directory(
    const std::filesystem::path& from, const std::filesystem::path& directory, replacing existing
);

/// Moves the files of LMDB from the staging directory into `directory`, durably, and removes the
/// staging directory. They must be durable already. Users of the old files can continue with them.
/// @return false, with LMDB's files unchanged, if the file system refuses the move
[[nodiscard]] result<bool, store_error> install_staged_files(const std::filesystem::path& directory
);

/// To be called before anybody looks whether `directory` exists: what a crash found moved aside in
/// the middle of a replacement gets its place back, and the replacement may be done again.
[[nodiscard]] result<void, store_error> settle_replacement(const std::filesystem::path& directory);

/// True if the server's `folder` has its checkpoint only under the name that an import, a restore
/// or a mirror uses until it ends.
[[nodiscard]] bool has_unfinished_import(const std::filesystem::path& folder);

} // namespace conclave::store
