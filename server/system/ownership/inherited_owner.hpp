/// Creates files and directories that belong to the owner of the directory in which they are.
///
/// Maintenance commands and a first start are often run by root, in a directory that belongs to the
/// user of the service. That user must be able to open what root has created there, at any time:
/// the process may be killed. So the owner is set when a file is created, not afterwards.
///
/// For any process but root's, these functions do what `open` and `mkdir` do. Where root may not
/// change an owner (a restricted container, NFS), the file stays root's.
#pragma once

#include <filesystem>
#include <string>
#include <sys/types.h>
#include <system_error>

namespace conclave::ownership {

/// As `open` with `flags | O_CREAT | O_CLOEXEC`. A file that exists keeps its owner, also one that
/// a symbolic link leads to.
/// @return a descriptor; -1 with errno set on failure
[[nodiscard]] int open_or_create(const std::string& path, int flags, mode_t mode);

/// As `mkdir`.
/// @return 0; -1 with errno set on failure, also if something exists at `path`
[[nodiscard]] int make_directory(const std::string& path, mode_t mode);

/// As `std::filesystem::create_directories`.
void make_directories(const std::filesystem::path& path, std::error_code& failed);

} // namespace conclave::ownership
