/// The addresses of admin endpoints and of the JSON gateway of etcd, and requests to them.
#pragma once

#include "client/shell/exchange.hpp"

#include <string>

namespace conclave::shell {

struct http_address {
    client::server_address at;
    bool is_encrypted = false; ///< it accepts only HTTPS
};

/// "[https://]host:port"
[[nodiscard]] std::string to_string(const http_address& of);

/// Without options for TLS, HTTPS trusts the authorities of the system.
[[nodiscard]] client::settings security_for_https(client::settings chosen);

/// Begins to send the request. `security` counts only if the address is one for HTTPS.
[[nodiscard]] exchange send_http(
    event_loop& loop,
    const http_address& to,
    const client::settings& security,
    const http_call& request,
    reading how
);

} // namespace conclave::shell
