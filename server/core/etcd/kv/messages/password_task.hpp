/// Work on a password, which takes too long for the core thread.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"

#include <conclave/tenant.hpp>

#include <optional>

namespace conclave::kv {

struct password_task {
    call_id of;
    bytes password;
    std::optional<bytes> expected_hash; ///< nothing: a new hash is wanted
    tenant_id tenant{};                 ///< it awaits the result even if the connection closes
};

struct password_result {
    call_id of;
    bytes hash; ///< the new one, or the expected one if it fits; else empty
    /// The server could not do the work, so the result says nothing about the password.
    bool is_server_fault = false;
    tenant_id tenant{};
};

/// The service hands out so many tasks at a time.
inline constexpr std::size_t password_task_count_max = 4;

} // namespace conclave::kv
