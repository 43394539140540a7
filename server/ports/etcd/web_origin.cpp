#include "server/ports/etcd/web_origin.hpp"

#include "server/ports/http/host_names.hpp"

#include <algorithm>

namespace conclave::etcd {

namespace {

bytes_view find_origin(const web_settings& in, bytes_view origin) {
    const auto found = std::ranges::find(in.cors_origins, origin);
    return found == in.cors_origins.end() ? bytes_view{} : bytes_view{*found};
}

/// A request without an origin counts, so that its response has the same fields as etcd's.
bool is_local(bytes_view origin) {
    for (const bytes_view scheme : {"http://", "https://"}) {
        if (origin.starts_with(scheme)) {
            return is_loopback_name(origin.substr(scheme.size()));
        }
    }
    return origin.empty();
}

bool is_from_other_site(const request_head& request, client_link link) {
    const bytes_view origin = request.field("origin");
    const bytes_view host = request.field("host");
    if (origin.empty()) {
        return false;
    }
    if (link == client_link::plain_loopback && !is_own_name(host)) {
        return true;
    }
    // A proxy may have replaced the field `host`. No page can set `sec-fetch-site`.
    return !origin.ends_with("://" + bytes{host}) &&
           request.field("sec-fetch-site") != "same-origin";
}

} // namespace

bytes_view
allowed_origin(const request_head& request, client_link link, const web_settings& settings) {
    const bytes_view origin = request.field("origin");
    const bool needs_no_name =
        !find_origin(settings, "*").empty() || (settings.allows_local_pages && is_local(origin));
    return needs_no_name && link != client_link::with_certificate ? bytes_view{"*"}
                                                                  : find_origin(settings, origin);
}

bool is_from_unnamed_site(
    const request_head& request, client_link link, const web_settings& settings
) {
    return is_from_other_site(request, link) &&
           find_origin(settings, request.field("origin")).empty();
}

bool is_from_forbidden_site(
    const request_head& request, client_link link, const web_settings& settings
) {
    return is_from_other_site(request, link) && allowed_origin(request, link, settings).empty();
}

} // namespace conclave::etcd
