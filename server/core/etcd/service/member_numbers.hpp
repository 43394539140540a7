/// Numbers by which etcd clients know the ensemble and its servers.
#pragma once

#include "server/core/zab/membership.hpp"

#include <cstdint>

#include "conclave/identity.hpp"
#include "conclave/types.hpp"

namespace conclave::etcd {

/// Never 0.
[[nodiscard]] std::uint64_t cluster_number(const cluster_id& of);

/// The same at all servers, and never 0.
[[nodiscard]] std::uint64_t member_number(std::uint64_t cluster, server_id of);

/// The id in the member's line, if it has one.
[[nodiscard]] std::uint64_t member_number(std::uint64_t cluster, const zab::member& of);

} // namespace conclave::etcd
