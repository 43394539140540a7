/// Finds out which versions of TLS a server accepts.
#pragma once

#include <conclave/server_list.hpp>

#include <string>
#include <vector>

namespace conclave::remote {

/// Returns "TLSv1.2", "TLSv1.3" or both; neither if the server does not answer. It needs no client
/// certificate, and sends nothing after the handshake.
[[nodiscard]] std::vector<std::string> accepted_tls_versions(const endpoint& server);

} // namespace conclave::remote
