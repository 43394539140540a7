/// The sessions of the ensemble and when each would expire (zookeeper-protocol 10, zab 4.4).
#pragma once

#include "server/core/replica/expiry_table.hpp"

namespace conclave::session {

using replica::time_point;
using session_settings = replica::expiry_settings;
using session_state = replica::expiring_state;
using session_table = replica::expiry_table<session_id>;

} // namespace conclave::session

extern template class conclave::replica::expiry_table<conclave::session_id>;
