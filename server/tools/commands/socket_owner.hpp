/// Finds out whose process is at the other end of a connection within this machine.
#pragma once

#include <optional>
#include <sys/types.h>

namespace conclave {

/// Returns the user whose process has accepted this connection.
/// @return  nothing if the other end is on another machine or in another network namespace
[[nodiscard]] std::optional<uid_t> socket_owner(int connection);

} // namespace conclave
