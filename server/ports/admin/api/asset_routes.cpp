/// The console and the description of /v1.
#include "server/ports/admin/api/assets.hpp"
#include "server/ports/admin/routing/route_context.hpp"

namespace conclave::admin {

namespace {

void add(
    route_table& to, bytes_view path, operation needs, bytes_view content_type, bytes_view content
) {
    to.add({"GET", bytes{path}, needs, [content_type, content](const routed_request& asked) {
                asked.exchange->respond(
                    {200,
                     bytes{content_type},
                     bytes{content},
                     {{"Content-Security-Policy", bytes{content_security_policy}}}}
                );
            }});
}

/// The class hides the parts for ZooKeeper clients before any script runs.
bytes_view page_for_etcd() {
    constexpr bytes_view tag = "<body";
    static const bytes page = bytes{asset_console_html}.insert(
        asset_console_html.find(tag) + tag.size(), R"( class="only-etcd")"
    );
    return page;
}

} // namespace

void add_asset_routes(route_table& to, const access::policy& policy) {
    using enum operation;
    const bytes_view page = policy.serves_only_etcd ? page_for_etcd() : asset_console_html;
    add(to, "/", see_console, "text/html; charset=utf-8", page);
    add(to, "/console.css", see_console, "text/css; charset=utf-8", asset_console_css);
    for (const auto& [path, content] :
         {std::pair{bytes_view{"/console.js"}, asset_console_js},
          {"/console_members.js", asset_console_members_js},
          {"/console_charts.js", asset_console_charts_js},
          {"/console_overview.js", asset_console_overview_js},
          {"/console_ensemble.js", asset_console_ensemble_js},
          {"/console_tree.js", asset_console_tree_js},
          {"/console_live.js", asset_console_live_js},
          {"/console_sessions.js", asset_console_sessions_js},
          {"/console_subtree.js", asset_console_subtree_js},
          {"/console_keys.js", asset_console_keys_js},
          {"/console_key_actions.js", asset_console_key_actions_js},
          {"/console_key_totals.js", asset_console_key_totals_js},
          {"/console_kubernetes.js", asset_console_kubernetes_js},
          {"/console_differences.js", asset_console_differences_js},
          {"/console_leases.js", asset_console_leases_js},
          {"/console_sizes.js", asset_console_sizes_js},
          {"/console_tenants.js", asset_console_tenants_js},
          {"/console_why.js", asset_console_why_js}}) {
        add(to, path, see_console, "text/javascript; charset=utf-8", content);
    }
    add(to, "/v1/openapi.json", see_console, "application/json", asset_openapi_json);
}

} // namespace conclave::admin
