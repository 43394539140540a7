/// Reads and writes the small files of a cluster folder. Failures are thrown as
/// `std::runtime_error` with a sentence for the operator.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <sys/types.h>

namespace conclave::authority {

struct file_access {
    mode_t mode = 0600;
    std::optional<std::pair<uid_t, gid_t>> owner{}; ///< nothing: the user of this process
};

/// Replaces the file atomically and durably. No other user can read it before it has its mode.
void write_file(const std::filesystem::path& path, std::string_view content, file_access as = {});

/// Creates a missing directory, which only its owner can enter. Its parent must exist.
void make_directory(const std::filesystem::path& path, file_access as = {0700});

/// Returns the text in UTF-8, with the line ends of Unix.
[[nodiscard]] std::string read_text(const std::filesystem::path& path);

} // namespace conclave::authority
