/// Pages of etcd's port beside its calls: /version, /health, /livez, /readyz and /metrics.
#pragma once

#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

[[nodiscard]] std::unique_ptr<web_exchange> begin_plain_exchange(
    std::uint32_t stream,
    const request_head& request,
    const web_settings& settings,
    session_requests& into
);

} // namespace conclave::etcd
