/// Extracts a subtree of a backup to a file, which `conclave import` writes to a running ensemble.
#pragma once

#include "server/tools/maintenance/backup_state.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <filesystem>
#include <ostream>
#include <string>

namespace conclave::maintenance {

struct extraction_report {
    std::int64_t node_count = 0;
    std::int64_t ephemeral_count = 0; ///< omitted, because they end with their sessions
    std::int64_t key_count = 0; ///< of etcd clients; omitted, because they belong to no subtree
    zxid at;                    ///< the newest transaction of the extracted state
    std::int64_t time_ms{};     ///< of that
    std::string note;           ///< lines for the operator; may be empty
};

/// Writes the node at `root` and all nodes below it, in the format of `conclave export`
/// (docs/formats/subtree.md). Containers and times to live are kept. With the root "/", /zookeeper
/// is omitted. The state of the backup is built in a temporary directory.
/// @return on failure an error message; the output is then incomplete
[[nodiscard]] result<extraction_report, std::string> extract_subtree(
    const std::filesystem::path& backup,
    const backup_target& target,
    const bytes& root,
    std::ostream& to,
    bytes_view tenant = {}
);

[[nodiscard]] std::string to_text(const extraction_report& report);

} // namespace conclave::maintenance
