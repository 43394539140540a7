/// The routes that answer about one tenant other than `default`.
#pragma once

#include "server/ports/admin/routing/route_context.hpp"

#include <map>

namespace conclave::admin {

/// True for the routes that a tenant has too. All others show or change the whole cluster, or
/// `default`.
[[nodiscard]] bool is_offered_to_tenants(const route& which);

/// Each tenant gets its own instance of those routes, whose questions reach only its view. So no
/// route has to remember the tenant. Owner: the endpoint; admin thread only.
class tenant_scopes {
public:
    /// The first two must outlive this.
    tenant_scopes(const route_context& whole, local_clients& clients)
        : whole_(whole), clients_(clients) {}

    /// Precondition: its route `is_offered_to_tenants`, and its caller has a tenant.
    void serve(const route& of_whole, const routed_request& asked);

    /// Forgets what waits for answers.
    void clear();

private:
    struct scope {
        scope(const route_context& whole, local_clients& clients, const bytes& tenant);

        core_gate core;
        route_context context;
        route_table routes;
    };

    /// `needs_barrier`: a tenant that is unknown here is looked up again after a read barrier.
    void serve(const route& of_whole, const routed_request& asked, bool needs_barrier);

    const route_context& whole_;
    local_clients& clients_;
    std::map<bytes, scope> scopes_; ///< of the tenants that have existed and were asked about
};

} // namespace conclave::admin
