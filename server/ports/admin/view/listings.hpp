/// Long listings, gathered on the core thread in slices (`core_gate::ask_in_slices`): `step` does a
/// bounded piece of work and returns true when the listing is whole.
///
/// A listing is no snapshot: what comes or goes while it is made is in it or not.
#pragma once

#include "server/ports/admin/view/server_view.hpp"

#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace conclave::admin {

/// All connections, ascending by number.
struct connection_listing {
    std::vector<connection_facts> found;
    std::optional<std::vector<zookeeper::connection_id>> ids;
    std::size_t next = 0;

    bool step(server_view& view, replica::instant now);
};

struct session_facts {
    session_id id;
    std::chrono::milliseconds timeout{};
    replica::time_point deadline{}; ///< on the clock of the core
    std::int64_t deadline_wall_ms = 0;
};

/// Sessions that live, by deadline. One that shows life between two slices may be there twice.
struct session_listing {
    std::vector<session_facts> found;
    bool is_serving = true;

    bool step(server_view& view, replica::instant now);
};

/// Ephemeral nodes by session, each with the part of its path that the caller may see.
struct ephemeral_listing {
    access::caller by;
    std::vector<std::pair<session_id, bytes>> found{};
    bytes last_path{}; ///< the whole one

    bool step(server_view& view, replica::instant now);
};

/// Watches that ZooKeeper tells of (`server_view::tells_of`): path and session, in no order,
/// perhaps some twice. A path is the part that the caller may see.
struct watch_listing {
    access::caller by;
    std::vector<std::pair<bytes, session_id>> found{};
    std::size_t position = 0;
    bool is_serving = true;

    /// For an answer that has only counts, which whole paths keep right.
    [[nodiscard]] static watch_listing for_counting() { return {{access::role::operator_}}; }

    bool step(server_view& view, replica::instant now);
};

} // namespace conclave::admin
