/// The sessions of the ensemble and when each would expire (zookeeper-protocol 10, zab 4.4).
#pragma once

#include "server/core/replica/expiry_table.hpp"

namespace conclave::session {

using session_settings = expiry_settings;
using session_state = expiring_state;
using session_table = expiry_table<session_id>;

extern template class expiry_table<session_id>;

} // namespace conclave::session
