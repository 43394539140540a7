/// Reads the members of a cluster from the data directory of one of them.
#pragma once

#include "server/tools/from_etcd/etcd_import.hpp"
#include "server/tools/from_etcd/member_history.hpp"

#include <cstdint>
#include <vector>

namespace conclave::migration {

struct etcd_membership {
    std::uint64_t cluster_id{};
    std::uint64_t own_id{};           ///< not among the members if it was removed
    std::vector<etcd_member> members; ///< in ascending order of their ids

    /// `etcdutl snapshot restore` has written the directory, and etcd has not changed it since. It
    /// then holds the whole state of the cluster, so each member may import its own.
    bool is_fresh_from_restore = false;
};

/// Returns the members as of the end of the log. Like the import, it counts the entries that are
/// not marked as committed. The files are not changed.
/// @throws refusal if etcd runs, `from` has no log, or a file is damaged
[[nodiscard]] etcd_membership read_etcd_membership(const etcd_files& from);

} // namespace conclave::migration
