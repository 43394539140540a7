/// Keeps a takeover from filling a disk that ZooKeeper may use too.
#pragma once

#include "server/tools/from_zookeeper/takeover/census.hpp"

#include <cstdint>
#include <filesystem>

namespace conclave::takeover {

/// Estimates the size of the checkpoint for this data.
[[nodiscard]] std::int64_t copy_size_of(const census& counted);

/// Returns `path`, or the closest of its parents that exists.
[[nodiscard]] std::filesystem::path nearest_existing(const std::filesystem::path& path);

/// `path` need not exist yet.
/// @throws refusal if less than 128 MiB would stay free on its disk after writing `size` bytes
void require_space(const std::filesystem::path& path, std::int64_t size = 0);

/// Checks the disks of dataDir and dataLogDir for the log of the first start, and for `copy_size`
/// bytes of a copy that is yet to be written. @throws refusal as `require_space`
void require_space_to_start(const follower_settings& settings, std::int64_t copy_size = 0);

} // namespace conclave::takeover
