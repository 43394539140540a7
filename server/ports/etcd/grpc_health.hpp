/// The messages of gRPC's standard health service, which load balancers and clients call.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::etcd {

inline constexpr bytes_view health_service_path = "/grpc.health.v1.Health/";

enum class health_call : std::uint8_t { check, watch, list };

/// The call with that path, such as "/grpc.health.v1.Health/Check".
[[nodiscard]] std::optional<health_call> find_health_call(bytes_view path);

/// Whether a request of Check or Watch asks for the server as a whole and not for one of its
/// services, of which there are none.
[[nodiscard]] bool asks_for_server(bytes_view request);

/// These are the answers of Check and Watch.
inline constexpr bytes_view health_serving = "\x08\x01";
inline constexpr bytes_view health_not_serving = "\x08\x02";
inline constexpr bytes_view health_service_unknown = "\x08\x03";

/// The answer of List maps the empty name, that of the server, to SERVING.
inline constexpr bytes_view health_list{"\x0a\x06\x0a\x00\x12\x02\x08\x01", 8};

} // namespace conclave::etcd
