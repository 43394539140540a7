#include "server/ports/admin/routing/authorization.hpp"

#include "server/ports/http/host_names.hpp"

#include <conclave/identity.hpp>
#include <conclave/path.hpp>
#include <conclave/protocol.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace conclave::admin {

namespace {

using text::lower_case;

provenance provenance_of(const http_request& asked) {
    const bytes_view host = asked.field("host");
    if (asked.is_local && !is_own_name(host)) {
        return provenance::cross_origin;
    }
    const bytes_view origin = asked.field("origin");
    if (!origin.empty()) {
        const std::size_t scheme = origin.find("://");
        const bool is_same =
            scheme != bytes_view::npos && lower_case(origin.substr(scheme + 3)) == lower_case(host);
        return is_same ? provenance::direct : provenance::cross_origin;
    }
    const bytes_view site = asked.field("sec-fetch-site");
    if (site == "cross-site" || site == "same-site") {
        return asked.field("sec-fetch-mode") == "navigate" ? provenance::cross_site_navigation
                                                           : provenance::cross_origin;
    }
    return provenance::direct;
}

bool is_operator_token(bytes_view given, const credential_settings& known) {
    return !given.empty() &&
           (equal_in_constant_time(known.token, given) ||
            (known.reread_token && equal_in_constant_time(known.reread_token(), given)));
}

bool add_digest(caller& to, bytes_view credentials, const credential_settings& known) {
    if (!known.digest_enabled || credentials.find(':') == bytes_view::npos) {
        return false;
    }
    bytes id = digest_id(utf8::replace_invalid(credentials), known.digest_algorithm.c_str());
    if (known.super_digest == id) {
        to.is = role::operator_;
        to.who.push_back({"super", ""});
    } else {
        to.is = role::user;
    }
    to.who.push_back({"digest", std::move(id)});
    return true;
}

} // namespace

bytes_view name_of(operation what) {
    switch (what) {
    case operation::probe:
        return "probe";
    case operation::see_console:
        return "see_console";
    case operation::read_metrics:
        return "read_metrics";
    case operation::read_status:
        return "read_status";
    case operation::read_node:
        return "read_node";
    case operation::reset_statistics:
        return "reset_statistics";
    case operation::write_node:
        return "write_node";
    case operation::back_up:
        return "back_up";
    case operation::write_key:
        return "write_key";
    case operation::operate:
        return "operate";
    case operation::unlisted:
        break;
    }
    return "unlisted";
}

std::optional<caller> identify(const http_request& asked, const credential_settings& known) {
    caller found;
    found.from = provenance_of(asked);
    found.who.push_back({"ip", asked.peer_ip});
    const bytes_view claim = asked.field("authorization");
    if (claim.empty()) {
        return found;
    }
    const std::size_t space = std::min(claim.find(' '), claim.size());
    const bytes scheme = lower_case(claim.substr(0, space));
    const bytes_view credentials = claim.substr(std::min(space + 1, claim.size()));
    if (scheme == "bearer" && is_operator_token(credentials, known)) {
        found.is = role::operator_;
        found.has_token = true;
        found.who.push_back({"super", ""});
        return found;
    }
    if (scheme == "basic") {
        const std::optional<bytes> decoded = base64_decoded(credentials);
        return decoded && add_digest(found, *decoded, known) ? std::optional{found} : std::nullopt;
    }
    return scheme == "digest" && add_digest(found, credentials, known) ? std::optional{found}
                                                                       : std::nullopt;
}

bool may_back_up(const caller& by, bytes_view root_acl, const tree::access_settings& access) {
    if (by.is == role::operator_) {
        return true;
    }
    if (by.is != role::user || root_acl.empty()) { // an empty one is for everybody
        return false;
    }
    std::vector<acl_record> entries;
    jute::reader in{root_acl};
    in(entries);
    std::erase_if(entries, [](const acl_record& each) { return each.scheme == "world"; });
    bytes own;
    jute::writer{own}(entries);
    constexpr std::int32_t each_of[] = {
        permission::read,
        permission::write,
        permission::create,
        permission::remove,
        permission::admin};
    return in.ok() && !entries.empty() &&
           std::all_of(std::begin(each_of), std::end(each_of), [&](std::int32_t needed) {
               return tree::is_allowed(own, needed, by.who, access);
           });
}

http_response refusal_of_backup() {
    return problem(
        403,
        "a backup contains all nodes: it requires the token from admin.tokenFile, the super user, "
        "or an ACL on / that grants cdrwa to you (world:anyone is not enough)"
    );
}

http_response refusal_of_keys() {
    return problem(
        403,
        "permission denied: anonymous etcd clients get no keys here, so they require the token "
        "from "
        "admin.tokenFile (shell: --token-file FILE; console: Sign in)"
    );
}

bytes_view token_file_for(const http_request& asked, const credential_settings& known) {
    const bytes_view ip = asked.peer_ip;
    const bool is_here = ip.starts_with("127.") || ip == "::1" || ip.starts_with("::ffff:127.");
    return is_here && asked.field("x-forwarded-for").empty() ? bytes_view{known.token_file}
                                                             : bytes_view{};
}

http_response refusal_of(verdict why, bytes_view token_file, const access::policy& policy) {
    if (why == verdict::cross_origin) {
        return problem(
            403,
            "cross-site request refused: a page of another site sent it, or the host name in the "
            "URL does not belong to this server; use localhost or an IP address"
        );
    }
    if (why == verdict::writes_disabled) {
        return problem(403, "writes over HTTP are disabled; admin.enableWrites=true enables them");
    }
    if (why == verdict::not_permitted) {
        return problem(
            403,
            "permission denied: this request requires the token from admin.tokenFile, or the name "
            "and password of the super user"
        );
    }
    const char* const usual_place = policy.serves_only_etcd
                                        ? "is in member/admin-token of the data directory"
                                        : "from admin.tokenFile";
    http_response refusal = problem(
        401,
        fmt::format(
            "authentication required, or the credentials are wrong: send Authorization: Bearer "
            "TOKEN (the token {}){}",
            token_file.empty() ? usual_place : fmt::format("is in {}", token_file),
            policy.serves_only_etcd ? "" : ", or Basic with a name and password as in digest ACLs"
        )
    );
    // No Basic here: the console asks by itself, a browser's own window would be in its way.
    refusal.fields.emplace_back("WWW-Authenticate", "Bearer realm=\"conclave\"");
    if (!token_file.empty()) {
        refusal.fields.emplace_back("Conclave-Token-File", percent_encoded(token_file));
    }
    return refusal;
}

} // namespace conclave::admin
