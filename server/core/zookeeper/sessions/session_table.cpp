#include "server/core/zookeeper/sessions/session_table.hpp"

template class conclave::replica::expiry_table<conclave::session_id>;
