/// The routes that orchestrators ask.
#pragma once

#include "server/ports/admin/api/health_settings.hpp"
#include "server/ports/admin/routing/route_context.hpp"

namespace conclave::admin {

/// Adds /livez and /readyz. The context must outlive the table.
void add_health_routes(route_table& to, const route_context& context, health_settings configured);

} // namespace conclave::admin
