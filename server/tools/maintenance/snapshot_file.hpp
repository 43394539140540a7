/// Loads and verifies a snapshot stream that is stored in a file.
#pragma once

#include "server/core/replica/history_row.hpp"
#include "server/tools/maintenance/checkpoint_examination.hpp"

#include <conclave/result.hpp>

#include <filesystem>
#include <string>

namespace conclave::maintenance {

/// The content of a verified snapshot.
struct snapshot_facts {
    replica::history_row history;
    std::string digest; ///< of the whole state, hexadecimal
    std::int64_t node_count = 0;
    std::int64_t key_count = 0;
};

/// Why a file was not found whole.
struct verification_failure {
    std::string text;
    /// False if the check could not be made, as on a full disk or for a file of a later version.
    bool is_damage = true;
};

/// Builds a checkpoint from `file` at `directory`, which must not exist.
[[nodiscard]] result<void, verification_failure>
load_snapshot(const std::filesystem::path& file, const std::filesystem::path& directory);

/// Verifies every row of a checkpoint and computes its digest again.
[[nodiscard]] result<snapshot_facts, verification_failure>
prove_checkpoint(const std::filesystem::path& directory);

/// Loads and verifies a snapshot in the directory `scratch`, which is removed afterwards.
[[nodiscard]] result<snapshot_facts, verification_failure>
prove_snapshot(const std::filesystem::path& file, const std::filesystem::path& scratch);

/// Describes why `file` cannot be opened. Only a missing file is damage.
[[nodiscard]] verification_failure
failure_to_open(const std::filesystem::path& file, std::string text);

/// 128 bits of digest as text.
[[nodiscard]] std::string digest_text(std::uint64_t high, std::uint64_t low);

/// "5 nodes", or "5 nodes and 3 keys" if etcd clients have written any.
[[nodiscard]] std::string count_text(std::int64_t node_count, std::int64_t key_count);

} // namespace conclave::maintenance
