/// Lets a route wait until this server's state is current.
#pragma once

#include "server/ports/admin/routing/route_context.hpp"

#include <functional>
#include <optional>

namespace conclave::admin {

/// Takes the answer for the client if the state is not known to be current.
using barrier_handler = std::function<void(std::optional<http_response> refusal)>;

/// Calls `then` once this server has applied all that was committed before the call, or after seven
/// seconds. A change needs this before it answers that its target does not exist: the target may be
/// newer than this server's state.
void await_read_barrier(const route_context& context, const barrier_handler& then);

} // namespace conclave::admin
