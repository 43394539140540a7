/// Reads the file that `etcdctl snapshot save` gets from a server of release 0.2.0
/// (docs/formats/key-snapshot.md).
#pragma once

#include "server/core/rows/tables.hpp"
#include "server/disk/archive/sha256.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <string>

namespace conclave::archive {

inline constexpr bytes_view key_snapshot_signature = "conclave-keys\n";

/// Verifies the checksum of a whole file, then visits its rows.
/// @return the reason if the file is damaged or of a later version
[[nodiscard]] result<void, std::string> read_key_snapshot(
    bytes_view file, function_ref<void(rows::table in, bytes_view key, bytes_view value)> visit
);

} // namespace conclave::archive
