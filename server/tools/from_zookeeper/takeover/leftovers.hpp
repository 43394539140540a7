/// Tells the data of a real takeover from what a rehearsal or an abandoned switch has left.
#pragma once

#include "server/tools/from_zookeeper/takeover/settings.hpp"
#include "server/tools/from_zookeeper/takeover/status.hpp"

#include <conclave/result.hpp>

#include <string>

namespace conclave::takeover {

/// Returns the address or directory of a ZooKeeper server that works; empty if there is none.
[[nodiscard]] std::string find_running_source(const follower_settings& settings);

/// Returns `read_status`, with an objection if the takeover is finished and ZooKeeper runs all the
/// same. Needs no credentials, and takes a few seconds if a host does not answer.
[[nodiscard]] result<status, std::string> read_reviewed_status(const follower_settings& settings);

/// Checks a directory with a record of a takeover, before a server starts on it whose configuration
/// names a ZooKeeper. @throws refusal if the server would serve outdated data, or none
void require_real_takeover(const follower_settings& settings);

} // namespace conclave::takeover
