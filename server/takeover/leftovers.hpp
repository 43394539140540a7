/// Tells the data of a real takeover from what a rehearsal or an abandoned switch has left.
#pragma once

#include "server/takeover/settings.hpp"

#include <string>

namespace conclave::takeover {

/// Returns an objection if the ZooKeeper of `settings` still accepts writes; else an empty text.
/// Needs no credentials, and takes a few seconds if a host does not answer.
[[nodiscard]] std::string objection_to_running_source(const follower_settings& settings);

/// Checks a directory with a record of a takeover, before a server starts on it whose configuration
/// names a ZooKeeper. @throws refusal if the server would serve outdated data, or none
void require_real_takeover(const follower_settings& settings);

} // namespace conclave::takeover
