#include "server/core/access/decision.hpp"

#include <conclave/tenant.hpp>

#include <algorithm>
#include <optional>

namespace conclave::access {

namespace {

enum class effect { shows, acts, writes };

struct rule {
    role needs = role::operator_;
    effect has = effect::acts;
    bool is_about_nodes = false;
    bool is_public = false; ///< also under `authorization_required`
};

/// A made-up name and password open the znodes whose ACLs name them, and nothing else.
std::optional<rule> rule_of(operation what) {
    switch (what) {
    case operation::probe:
    case operation::see_console:
        return rule{.needs = role::anybody, .has = effect::shows, .is_public = true};
    case operation::read_metrics:
    case operation::read_status:
        return rule{.needs = role::anybody, .has = effect::shows};
    case operation::read_node:
        return rule{.needs = role::anybody, .has = effect::shows, .is_about_nodes = true};
    case operation::reset_statistics:
        return rule{.needs = role::anybody};
    case operation::write_node:
        return rule{.needs = role::user, .has = effect::writes, .is_about_nodes = true};
    case operation::back_up:
        return rule{.needs = role::user, .is_about_nodes = true};
    case operation::operate:
        return rule{};
    case operation::write_key:
        return rule{.has = effect::writes};
    case operation::unlisted:
        break;
    }
    return std::nullopt;
}

} // namespace

verdict authorize(const policy& rules, const caller& by, operation what) {
    const std::optional<rule> found = rule_of(what);
    if (!found) {
        return verdict::not_permitted;
    }
    if (by.from == provenance::cross_origin ||
        (by.from == provenance::cross_site_navigation && found->has != effect::shows)) {
        return verdict::cross_origin;
    }
    if (found->has == effect::writes && !rules.writes_enabled) {
        return verdict::writes_disabled;
    }
    const role needed =
        rules.authorization_required && !found->is_public ? role::operator_ : found->needs;
    if (by.is < needed || (found->is_about_nodes && !may_see_nodes(rules, by))) {
        return by.is == role::anybody ? verdict::not_authenticated : verdict::not_permitted;
    }
    return verdict::allowed;
}

policy within_tenant(policy of_server) {
    of_server.authorization_required = false;
    of_server.are_nodes_closed = false;
    return of_server;
}

bool enter_tenant(caller& by, bytes_view proved, bytes_view subject, bytes_view asked) {
    const bytes_view wanted = asked.empty() ? proved : asked == default_tenant ? "" : asked;
    by.tenant = wanted;
    if (by.is == role::operator_ || wanted != proved || proved.empty()) {
        return by.is == role::operator_ || wanted == proved;
    }
    by.who.push_back({"x509", bytes{subject}});
    by.is = role::user;
    if (subject == root_of_tenant(proved)) {
        by.who.push_back({"super", bytes{subject}});
        by.is = role::operator_;
    }
    return true;
}

bytes root_of_tenant(bytes_view name) {
    return "CN=root,OU=" + bytes{tenant_unit_prefix} + bytes{name};
}

bool may_see_nodes(const policy& rules, const caller& by) {
    const auto is_accepted = [&](const identity& each) {
        return std::ranges::find(rules.client_schemes, each.scheme) != rules.client_schemes.end();
    };
    const bool is_admitted =
        rules.client_schemes.empty() || std::ranges::any_of(by.who, is_accepted);
    return by.is == role::operator_ || (is_admitted && !rules.are_nodes_closed);
}

bool may_see_keys(const policy& rules, const caller& by) {
    return !rules.are_keys_closed || by.is == role::operator_;
}

bool may_change_keys(const policy& rules, const caller& by) {
    return !rules.are_keys_closed || by.has_token;
}

bool may_limit_keys(bool are_keys_closed, const identities& who) {
    return !are_keys_closed || is_super_user(who);
}

bool is_super_user(const identities& who) {
    return std::ranges::any_of(who, [](const identity& each) { return each.scheme == "super"; });
}

peer_verdict admit(const peer& who) {
    if (!who.is_listed) {
        return peer_verdict::unlisted;
    }
    return who.is_at_listed_host ? peer_verdict::admitted : peer_verdict::other_host;
}

} // namespace conclave::access
