/// Creates directories and files that only their owner can read, as etcd does.
#pragma once

#include <filesystem>
#include <string_view>

namespace conclave::as_etcd {

/// A directory that exists keeps its mode.
/// @throws std::runtime_error
void make_private_directory(const std::filesystem::path& path);

/// Replaces the file durably, and creates its directory.
/// @throws std::runtime_error
void write_private_file(const std::filesystem::path& path, std::string_view content);

} // namespace conclave::as_etcd
