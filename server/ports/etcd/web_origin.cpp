#include "server/ports/etcd/web_origin.hpp"

#include <algorithm>

namespace conclave::etcd {

namespace {

bytes_view find_origin(const web_settings& in, bytes_view origin) {
    const auto found = std::ranges::find(in.cors_origins, origin);
    return found == in.cors_origins.end() ? bytes_view{} : bytes_view{*found};
}

/// A proxy may have replaced the field `host`. No page can set `sec-fetch-site`.
bool is_from_other_site(const web_request& request) {
    const bytes_view origin = request.field("origin");
    return !origin.empty() && !origin.ends_with("://" + bytes{request.field("host")}) &&
           request.field("sec-fetch-site") != "same-origin";
}

} // namespace

bytes_view
allowed_origin(const web_request& request, client_certificate shown, const web_settings& settings) {
    const bytes_view any = shown == client_certificate::none ? find_origin(settings, "*") : "";
    return any.empty() ? find_origin(settings, request.field("origin")) : any;
}

bool is_from_unnamed_site(const web_request& request, const web_settings& settings) {
    return is_from_other_site(request) && find_origin(settings, request.field("origin")).empty();
}

bool is_from_forbidden_site(
    const web_request& request, client_certificate shown, const web_settings& settings
) {
    return is_from_other_site(request) && allowed_origin(request, shown, settings).empty();
}

} // namespace conclave::etcd
