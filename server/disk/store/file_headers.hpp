/// Verifies the first two pages of LMDB's file before LMDB reads them. Private to
/// server/disk/store.
#pragma once

#include "server/disk/store/commit_layout.hpp"
#include "server/disk/store/plain_file.hpp"

#include <filesystem>

namespace conclave::store {

/// How the file stands to the commit that its checksums describe.
enum class sum_coverage : std::uint8_t {
    complete,
    one_behind, ///< the file has one more commit: the process has ended before its checksums
    none,       ///< an earlier release has written the file, or it is another one
};

/// @throws damaged_file if LMDB could not use them
[[nodiscard]] header_pair read_headers(const plain_file& data, const std::filesystem::path& name);

/// Compares the headers of the file with those that the head of the checksums has recorded.
/// @throws damaged_file if no commit can have made the difference
[[nodiscard]] sum_coverage compare_headers(
    const header_pair& found, const header_pair& recorded, const std::filesystem::path& name
);

} // namespace conclave::store
