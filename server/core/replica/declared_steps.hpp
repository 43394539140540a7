/// Plans the way from the members in force to the declared ones (decision 21).
#pragma once

#include "server/core/replica/configured_members.hpp"
#include "server/core/replica/declared_status.hpp"

#include <conclave/function_ref.hpp>

#include <optional>

namespace conclave::replica {

struct declared_step {
    awaited awaits{}; ///< nothing: the members are as declared
    bytes text{};     ///< completes "waiting for", such as "server 4 to connect"
    std::optional<zab::membership> next{}; ///< the change that is due now, without new storages
};

/// Returns the next change, or its obstacle. A server is *ready* if it has caught up and its own
/// file has the declared list. The rules:
///
/// - Nothing changes unless the files of a quorum in force have the list, and a quorum of the list
///   is ready.
/// - A step changes one server. A server joins, or gets its vote, only if it is ready.
/// - A voter leaves only after all declared voters vote. If it runs, they must also be ready.
/// - Unlinked voters leave first, and the leader last.
[[nodiscard]] declared_step next_declared_step(
    const configured_members& files,
    const zab::membership& in_force,
    server_id leader,
    function_ref<bool(server_id)> has_caught_up
);

} // namespace conclave::replica
