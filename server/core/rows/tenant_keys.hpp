/// Where the rows of a tenant are stored (docs/formats/checkpoint.md).
#pragma once

#include "server/core/rows/tables.hpp"

#include <conclave/tenant.hpp>

namespace conclave::rows {

/// The tenant's id, and the number of the table that the row would have in `default`.
inline constexpr std::size_t tenant_prefix_size = 5;

/// All rows of the tenant begin with these bytes.
[[nodiscard]] bytes prefix_of(tenant_id tenant);

/// Returns the key under which a tenant's row is stored in `facts_of(in).of_tenants`.
[[nodiscard]] bytes stored_key(tenant_id tenant, table in, bytes_view key);

} // namespace conclave::rows
