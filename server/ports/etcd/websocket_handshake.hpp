/// Turns a request of HTTP/1.1 to the JSON gateway into a WebSocket (RFC 6455, 4.2).
#pragma once

#include "server/ports/etcd/web_exchange.hpp"
#include "server/ports/http/http1_protocol.hpp"

namespace conclave::etcd {

[[nodiscard]] bool asks_for_websocket(const request_head& request);

/// Why the request gets no WebSocket; nothing if it gets one.
[[nodiscard]] std::optional<http_refusal> objection_to_websocket(
    const http1_protocol& parsed, client_link link, const web_settings& settings
);

/// The whole response that accepts the request.
[[nodiscard]] bytes websocket_acceptance(const request_head& request);

/// The POST request that the WebSocket stands for.
///
/// As in etcd, the token may come as the subprotocols "Bearer, TOKEN" or as the cookie `token`. A
/// browser sends the cookie for the page of any site, so it counts only for the server's own site
/// and for the sites that `cors_origins` names.
[[nodiscard]] request_head
request_in_websocket(request_head request, client_link link, const web_settings& settings);

} // namespace conclave::etcd
