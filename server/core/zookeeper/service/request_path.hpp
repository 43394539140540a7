/// Finds the path in a request, for statistics and the log of slow requests.
#pragma once

#include "conclave/protocol.hpp"

namespace conclave::zookeeper {

/// Of the `request_header`, which is before the body.
inline constexpr std::size_t header_size = 8;

/// The path of a request, of a multi that of its first operation; empty if it has none. A view into
/// `body`, which may be malformed.
[[nodiscard]] bytes_view path_of_request(opcode type, bytes_view body);

} // namespace conclave::zookeeper
