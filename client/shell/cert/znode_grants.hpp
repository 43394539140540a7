/// The grants and revocations that the servers read below /zookeeper/access.
#pragma once

#include "client/shell/connection.hpp"
#include "common/authority/cluster_folder.hpp"

#include <string>
#include <vector>

namespace conclave::shell::cert {

[[nodiscard]] outcome<std::vector<std::string>>
granted_znodes(connection& at, const authority::certificate& to);

/// Replaces the grants of the certificate's subject, and creates the znodes that are missing.
[[nodiscard]] outcome<> grant_znodes(
    connection& at, const authority::certificate& to, const std::vector<std::string>& paths
);

/// Gives each side the revocations of the other. The servers lack some after a restore, and the
/// folder lacks those that were made with a copy of it.
[[nodiscard]] outcome<> exchange_revocations(connection& at, const authority::cluster_folder& with);

} // namespace conclave::shell::cert
