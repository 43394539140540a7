/// Keeps a server from serving other data than that of the ZooKeeper that it has taken over.
#pragma once

#include "server/configuration/takeover_options.hpp"
#include "server/daemon/takeover_guard/takeover_record.hpp"

#include <string>

namespace conclave {

namespace zab {
struct base_state;
}

/// Names the ZooKeeper of these options in one line, for `fence::takeover_record::source`.
[[nodiscard]] std::string takeover_source_text(const configuration::takeover_options& options);

/// Returns true if the history of a snapshot began with a copy of ZooKeeper's data that ends at
/// `copy`, or later in the same epoch. A list of epochs that has lost its beginning proves nothing.
[[nodiscard]] bool may_continue_copy(const zab::base_state& snapshot, zxid copy);

/// Returns the message with which a server ends instead of giving up its proved copy.
[[nodiscard]] std::string foreign_leader_text(const fence::takeover_folder& folder, zxid copy);

} // namespace conclave
