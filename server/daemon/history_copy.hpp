/// A second copy of the checkpoint's row `history` (docs/formats/checkpoint.md).
#pragma once

#include <conclave/types.hpp>

#include <filesystem>
#include <optional>

namespace conclave {

/// The row says where the log continues, and with which members. With the copy, a server can vote
/// even if no part of its checkpoint can be read.
///
/// The file is not synced, and a failure is ignored: the log proves whether a copy is recent
/// enough, and without one the server only gives up its vote earlier.
void write_history_copy(const std::filesystem::path& checkpoint, bytes_view row);

/// Returns an empty row for a checkpoint that had none, and nothing if the copy is unusable.
[[nodiscard]] std::optional<bytes> read_history_copy(const std::filesystem::path& checkpoint);

} // namespace conclave
