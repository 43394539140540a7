/// The status codes of HTTP, as etcd uses them.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"

namespace conclave::etcd {

/// The status of a response whose call ended so.
[[nodiscard]] unsigned web_status_of(kv::grpc_code code);

} // namespace conclave::etcd
