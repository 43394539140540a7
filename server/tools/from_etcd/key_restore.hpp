/// Creates a data directory from a file of `etcdctl snapshot save`.
#pragma once

#include "server/tools/maintenance/data_place.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

namespace conclave::migration {

/// Recognizes the format of release 0.2.0. Later ones write a database of etcd.
[[nodiscard]] bool is_key_snapshot(const std::filesystem::path& file);

/// Reads both formats.
/// @param skipped_count  revisions to skip besides the jump of the first leader. 0 prevents that
///   jump, and so keeps the revision and the history.
/// @return the report for the operator
/// @throws refusal; nothing is left in the data directory then
[[nodiscard]] std::string restore_key_snapshot(
    const std::filesystem::path& file,
    const maintenance::data_place& into,
    std::optional<std::int64_t> skipped_count
);

} // namespace conclave::migration
