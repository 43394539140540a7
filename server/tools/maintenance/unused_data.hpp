/// Recognizes what a server leaves behind if it never gets any data: its start has failed, or it
/// has never had a leader. Such a directory may still be filled by an import or a takeover.
#pragma once

#include "server/tools/maintenance/data_place.hpp"

namespace conclave::maintenance {

/// True if the server is stopped, and its checkpoint and log are whole and hold no transaction.
[[nodiscard]] bool has_only_unused_data(const data_place& where);

/// Removes the server's files if `has_only_unused_data`, and changes nothing otherwise.
void remove_unused_data(const data_place& where);

} // namespace conclave::maintenance
