/// The shell's HTTP client, for the admin endpoint and for the JSON gateway of etcd.
///
/// It speaks HTTP/1.0, so that a body has no chunks and lasts until the server closes.
#pragma once

#include "client/shell/exchange.hpp"

#include <string>
#include <string_view>

namespace conclave::shell {

struct http_address {
    client::server_address at;
    bool is_encrypted = false; ///< it accepts only HTTPS
};

/// "[https://]host:port"
[[nodiscard]] std::string to_string(const http_address& of);

struct http_request {
    std::string_view method;
    std::string target;
    std::string fields;         ///< whole lines, each with its CR LF
    std::string_view body = {}; ///< of a POST
};

/// Without options for TLS, HTTPS trusts the authorities of the system.
[[nodiscard]] client::settings security_for_https(client::settings chosen);

/// Begins to send the request. `security` counts only if the address is one for HTTPS.
[[nodiscard]] exchange send_http(
    event_loop& loop,
    const http_address& to,
    const client::settings& security,
    const http_request& request,
    reading how
);

struct http_response {
    std::string_view status; ///< three digits
    std::string_view body;   ///< empty if the text is no response
};

/// Takes a whole response apart.
[[nodiscard]] http_response split_response(std::string_view text);

/// Skips the head of a response that is read by line, and returns the first line of its body.
[[nodiscard]] result<std::string, std::error_code>
first_body_line(exchange& of, const wait_limit& limit);

} // namespace conclave::shell
