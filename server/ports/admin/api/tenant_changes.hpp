/// Takes an operator's change of a tenant to the log, and answers with its outcome.
#pragma once

#include "server/ports/admin/routing/route_context.hpp"

namespace conclave::admin {

struct requested_change {
    bytes name;
    bytes entry;
    bytes_view operation;  ///< for the audit log; empty: it is not logged
    unsigned status = 200; ///< after a success
};

void submit_change(
    const route_context& context, const routed_request& asked, requested_change what
);

/// Precondition: `is` is no success.
[[nodiscard]] http_response refusal_of_change(bytes_view name, tenants::outcome is);

} // namespace conclave::admin
