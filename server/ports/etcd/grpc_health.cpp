#include "server/ports/etcd/grpc_health.hpp"

namespace conclave::etcd {

std::optional<health_call> find_health_call(bytes_view path) {
    if (!path.starts_with(health_service_path)) {
        return std::nullopt;
    }
    const bytes_view name = path.substr(health_service_path.size());
    if (name == "Check") {
        return health_call::check;
    }
    if (name == "Watch") {
        return health_call::watch;
    }
    return name == "List" ? std::optional{health_call::list} : std::nullopt;
}

bool asks_for_server(bytes_view request) {
    // HealthCheckRequest has one field, the name of the service.
    return request.empty() || request == bytes_view{"\x0a\x00", 2};
}

} // namespace conclave::etcd
