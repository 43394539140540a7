#include "server/ports/etcd/web_origin.hpp"

#include "server/ports/http/host_names.hpp"

#include <algorithm>

namespace conclave::etcd {

namespace {

bytes_view find_origin(const web_settings& in, bytes_view origin) {
    const auto found = std::ranges::find(in.cors_origins, origin);
    return found == in.cors_origins.end() ? bytes_view{} : bytes_view{*found};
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
    const bytes_view any = link == client_link::with_certificate ? "" : find_origin(settings, "*");
    return any.empty() ? find_origin(settings, request.field("origin")) : any;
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
