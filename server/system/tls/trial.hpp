/// Tries a server's keys against themselves.
#pragma once

#include "server/system/tls/context.hpp"

#include <string>

namespace conclave::tls {

/// Shakes hands as two servers with these keys would.
/// @param host  that the acceptor's certificate must name; empty: any
/// @return the reason of the failure, or an empty text
[[nodiscard]] std::string
try_handshake(const context& of_dialer, const context& of_acceptor, const std::string& host);

} // namespace conclave::tls
