#include "server/core/zookeeper/sessions/session_table.hpp"

namespace conclave::session {

template class expiry_table<session_id>;

} // namespace conclave::session
