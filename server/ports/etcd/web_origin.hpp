/// Decides which web pages may use the port, by the header field `origin` that browsers send.
#pragma once

#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

/// The value of `access-control-allow-origin` for that request; empty if its origin is not allowed.
/// Valid as long as `settings`.
[[nodiscard]] bytes_view allowed_origin(const web_request& request, const web_settings& settings);

/// True if a page of another site makes the request, and `cors_origins` does not name that site.
[[nodiscard]] bool is_from_unnamed_site(const web_request& request, const web_settings& settings);

} // namespace conclave::etcd
