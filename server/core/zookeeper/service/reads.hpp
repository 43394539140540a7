/// Requests that are answered from the applied state alone (zookeeper-protocol 4): the reads, and
/// what a connection asks about its own watches.
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"
#include "server/core/zookeeper/sessions/watch_table.hpp"
#include "server/core/zookeeper/tree/access_control.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

#include "conclave/request_info.hpp"

namespace conclave::zookeeper {

struct read_context {
    const tree::tree& nodes;
    session::watch_table& watches;
    const tree::access_settings& access;
    std::size_t multi_read_size_max; ///< see limit_settings
};

/// Executes the request, for which `is_read` is true, whose record is `body` and appends the
/// response record to `out`. On an error, what was appended is meaningless. Immediate events of
/// setWatches go to `events`, to be sent before the reply.
[[nodiscard]] errc execute_read(
    const read_context& context,
    const connection& from,
    opcode type,
    bytes_view body,
    bytes& out,
    bytes& events
);

} // namespace conclave::zookeeper
