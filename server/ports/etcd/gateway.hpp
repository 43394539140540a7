/// etcd's JSON gateway: its calls as POST requests below /v3/, with JSON as protobuf defines it.
#pragma once

#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

/// True below /v3/, and below the paths of the versions before, which some clients still use.
[[nodiscard]] bool is_gateway_path(bytes_view path);

/// Precondition: `is_gateway_path` of the request's path.
[[nodiscard]] std::unique_ptr<web_exchange> begin_gateway_exchange(
    std::uint32_t stream, const request_head& request, const web_settings& settings
);

} // namespace conclave::etcd
