/// Keeps the ZooKeeper servers that were taken over from starting again with their old data.
#pragma once

#include "server/daemon/takeover_guard/takeover_record.hpp"

#include <string>
#include <thread>

namespace conclave::fence {

/// The message for an old server that accepts connections at `address`.
[[nodiscard]] std::string running_again_text(const endpoint& address);

/// After a takeover, starts a thread that holds the old ports that belong to this machine:
/// ZooKeeper exits if it cannot open them. It dials the others every ten seconds, and logs an error
/// for each that accepts.
[[nodiscard]] std::jthread guard_old_servers(const takeover_folder& folder);

} // namespace conclave::fence
