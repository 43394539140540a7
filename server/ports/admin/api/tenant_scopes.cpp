#include "server/ports/admin/api/tenant_scopes.hpp"

#include "server/ports/admin/metrics/prometheus.hpp"
#include "server/ports/admin/metrics/tenant_metrics.hpp"
#include "server/ports/admin/routing/read_barrier.hpp"

#include <fmt/format.h>

namespace conclave::admin {

namespace {

void get_tenant_metrics(const route_context& context, const routed_request& asked) {
    const auto measure = [by = asked.by](server_view& view, replica::instant now) {
        return metrics_for_tenant(view, by, now);
    };
    context.core.ask_at_once(measure, [asked](bytes page) {
        asked.exchange->respond({200, bytes{prometheus_content_type}, std::move(page), {}});
    });
}

} // namespace

bool is_offered_to_tenants(const route& which) {
    constexpr bytes_view read_paths[] = {
        "/metrics",          "/v1/acls/*",        "/v1/children/*", "/v1/key-history",
        "/v1/key-locks",     "/v1/key-watchers",  "/v1/keys",       "/v1/leases",
        "/v1/leases/*",      "/v1/locks",         "/v1/sessions",   "/v1/sessions/*",
        "/v1/top",           "/v1/why/key-lock",  "/v1/why/leases", "/v1/why/lock/*",
        "/v1/why/session/*", "/v1/why/sessions",  "/v1/why/slow",   "/v1/znodes/*",
        "/v1/sizes",         "/v1/backup/tenant",
    };
    return (which.method == "GET" && std::ranges::contains(read_paths, which.path)) ||
           (which.method == "DELETE" && which.path == "/v1/sessions/*");
}

tenant_scopes::scope::scope(const route_context& whole, local_clients& clients, const bytes& tenant)
    : core(whole.core, tenant)
    , context{
          core,
          whole.access,
          {},
          {},
          whole.call_after,
          [audit = whole.audit, tenant](replica::audit_event what) {
              what.tenant = tenant;
              audit ? audit(std::move(what)) : void();
          }} {
    routes.add({"GET", "/metrics", operation::read_metrics, context.serving(get_tenant_metrics)});
    add_node_routes(routes, context);
    add_lock_routes(routes, context);
    add_size_route(routes, context);
    add_key_routes(routes, context);
    add_session_routes(routes, context);
    add_why_routes(routes, context);
    add_operator_routes(routes, context, clients);
}

void tenant_scopes::serve(const route& of_whole, const routed_request& asked) {
    serve(of_whole, asked, of_whole.method != "GET");
}

void tenant_scopes::serve(const route& of_whole, const routed_request& asked, bool needs_barrier) {
    whole_.core.ask_at_once(
        [name = asked.by.tenant](const server_view& view, replica::instant)
            -> std::optional<http_response> {
            if (view.server().is_new()) {
                return refusal_without_data(view.server().is_witness());
            }
            if (view.server().tenants().find(name) == nullptr) {
                return problem(404, fmt::format("there is no tenant {}", name));
            }
            return std::nullopt;
        },
        [this, &of_whole, asked, needs_barrier](std::optional<http_response> refusal) {
            if (refusal && needs_barrier) {
                return await_read_barrier(
                    whole_,
                    [this, &of_whole, asked](const std::optional<http_response>& failed) {
                        failed ? asked.exchange->respond(*failed) : serve(of_whole, asked, false);
                    }
                );
            }
            if (refusal) {
                return asked.exchange->respond(*std::move(refusal));
            }
            if (of_whole.path == "/v1/backup/tenant") { // it reads the disk, not a view
                return of_whole.serve(asked);
            }
            const bytes& name = asked.by.tenant;
            const scope& own = scopes_.try_emplace(name, whole_, clients_, name).first->second;
            own.routes.find(asked.asked().method, asked.asked().path).found->serve(asked);
        }
    );
}

void tenant_scopes::clear() {
    for (auto& [name, each] : scopes_) {
        each.core.clear();
    }
}

} // namespace conclave::admin
