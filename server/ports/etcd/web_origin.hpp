/// Decides which web pages may use the port, by the header field `origin` that browsers send.
///
/// A browser sends some requests for the page of any site without asking the server first, and CORS
/// does not protect a WebSocket. So the server refuses such a request itself.
#pragma once

#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

inline constexpr bytes_view origin_refusal =
    "web pages of this origin may not call the server; name the origin in "
    "etcd.cors, or in --cors of conclave-etcd";

/// The value of `access-control-allow-origin` for the request; empty if its origin is not allowed.
/// Valid as long as `settings`.
///
/// A browser shows its user's certificate for the page of any site, so "*" does not count then.
[[nodiscard]] bytes_view
allowed_origin(const request_head& request, client_link link, const web_settings& settings);

/// True if a page of another site makes the request, and `cors_origins` does not name that site.
[[nodiscard]] bool
is_from_unnamed_site(const request_head& request, client_link link, const web_settings& settings);

/// True if a page of another site makes the request, and its origin is not allowed.
[[nodiscard]] bool
is_from_forbidden_site(const request_head& request, client_link link, const web_settings& settings);

} // namespace conclave::etcd
