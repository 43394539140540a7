/// The files of server/ports/admin/assets, compiled in.
#pragma once

#include <conclave/types.hpp>

namespace conclave::admin {

/// The page loads nothing from anywhere else, and runs no script but its own.
inline constexpr bytes_view content_security_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

extern const bytes_view asset_console_html;
extern const bytes_view asset_console_css;
extern const bytes_view asset_console_js;
extern const bytes_view asset_console_members_js;
extern const bytes_view asset_console_charts_js;
extern const bytes_view asset_console_overview_js;
extern const bytes_view asset_console_ensemble_js;
extern const bytes_view asset_console_tree_js;
extern const bytes_view asset_console_live_js;
extern const bytes_view asset_console_sessions_js;
extern const bytes_view asset_console_subtree_js;
extern const bytes_view asset_console_keys_js;
extern const bytes_view asset_console_key_actions_js;
extern const bytes_view asset_console_key_totals_js;
extern const bytes_view asset_console_kubernetes_js;
extern const bytes_view asset_console_differences_js;
extern const bytes_view asset_console_leases_js;
extern const bytes_view asset_console_why_js;
extern const bytes_view asset_console_sizes_js;
extern const bytes_view asset_console_tenants_js;
extern const bytes_view asset_openapi_json;
extern const bytes_view asset_takeover_html;
extern const bytes_view asset_takeover_js;

} // namespace conclave::admin
