/// The changes of a copy at its destination. `cp`, `mv` and `import` all make this plan first.
#pragma once

#include "client/shell/copy/node_server.hpp"
#include "client/shell/copy/node_spool.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace conclave::shell {

/// The treatment of nodes that exist at the destination.
enum class existing_nodes : std::uint8_t {
    refuse,    ///< nothing is written if one of the copied nodes exists
    overwrite, ///< they get the data, the ACL and the mode of the source
    replace,   ///< and the nodes below the root that the source lacks are deleted
};

struct copy_order {
    node_server& server;
    node_spool& nodes;
    std::string source_name; ///< for messages
    std::string root;        ///< of the destination, as the server knows it
    existing_nodes existing = existing_nodes::refuse;
    bool is_plain = false; ///< modes and counters that the server cannot set are left out

    [[nodiscard]] std::string path_of(const spooled_node& node) const;
};

/// The writes for one node of the spool. Nothing is set for a node that is left out.
struct node_plan {
    bool creates : 1 = false;
    bool is_counted : 1 = false; ///< the counter of its parent includes it already
    bool sets_data : 1 = false;
    bool sets_acl : 1 = false;
    bool sets_mode : 1 = false;
    bool creates_children : 1 = false;
    std::uint32_t next_sequence = 0; ///< set before the children are created; 0: it stays
};

/// Ephemeral nodes are never touched: those of the source are not written, and those of the
/// destination are not deleted, nor are their ancestors.
struct copy_plan {
    std::vector<node_plan> nodes;    ///< in the order of the spool
    std::size_t node_count = 0;      ///< to be written
    std::size_t ephemeral_count = 0; ///< of the source
    bool keeps_root = false;         ///< "/" keeps data or an ACL that differ from the source's

    // Only with `existing_nodes::replace`.
    node_list surplus;          ///< to be deleted, children first, with the user's paths
    std::size_t kept_count = 0; ///< that the source lacks, and that stay
    bool deletes_first = false; ///< the writes need the room, or would forbid the deletions
};

/// Looks at the destination and changes nothing. It fails for everything that the server would
/// refuse in its present state: existing nodes (NodeExists), missing or ephemeral parents, sizes,
/// ACLs, permissions, modes, quotas, and state that this server cannot be given.
/// @pre `learn_limits` was called for the root
[[nodiscard]] outcome<copy_plan>
plan_copy(const copy_order& order, const progress_callback& progress);

/// The number that a sequential create has appended to this name, if it looks like one.
[[nodiscard]] std::optional<std::uint32_t> sequence_number_of(std::string_view name);

} // namespace conclave::shell
