/// Keeps etcd's program, and jobs that copy its database, from taking the files in a folder
/// `member` for the present data (docs/formats/named-members.md).
///
/// All functions throw `std::runtime_error` if the file system refuses.
#pragma once

#include <filesystem>

namespace conclave::etcd_guard {

/// The folder that takes etcd's files.
inline constexpr const char* retired_name = "before-conclave";

[[nodiscard]] inline std::filesystem::path database_in(const std::filesystem::path& member) {
    return member / "snap" / "db";
}

/// The last file that `install` writes. Without it, the guard may be incomplete.
[[nodiscard]] inline std::filesystem::path mark_in(const std::filesystem::path& member) {
    return member / "README";
}

[[nodiscard]] bool has_database(const std::filesystem::path& member);

/// True if the directory has a file of etcd's write-ahead log.
[[nodiscard]] bool has_log(const std::filesystem::path& directory);

/// Moves etcd's files to `before-conclave`, and makes `snap/db` a folder. etcd cannot open the
/// folder, and release 0.3.0 cannot import it. The result is durable; after a crash, call it again.
/// @param log  the directory of etcd's write-ahead log
void install(const std::filesystem::path& member, const std::filesystem::path& log);

/// False if a script has deleted or added files where etcd keeps its database and its log.
[[nodiscard]] bool is_intact(const std::filesystem::path& member, const std::filesystem::path& log);

/// True if a script has copied a file to `snap/db`, and so into that folder.
[[nodiscard]] bool has_files_in_guard(const std::filesystem::path& member);

/// Renames a file or a folder durably.
void move(const std::filesystem::path& from, const std::filesystem::path& to);

/// Renames the folder to NAME.old-N, and logs a warning. Does nothing if it does not exist.
/// @return the new name; empty if nothing was renamed
std::filesystem::path set_aside(const std::filesystem::path& folder);

/// Throws if a server runs on this folder `conclave`.
void require_unused(const std::filesystem::path& folder);

} // namespace conclave::etcd_guard
