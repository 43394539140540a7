#include "client/shell/cert/key_grants.hpp"

#include <algorithm>

namespace conclave::shell::cert {

namespace {

struct key_step {
    std::string_view call;
    json request;
    std::string_view harmless = {}; ///< the error that means that this step is done already
};

/// etcd's errors have only their texts.
bool is_refusal(const failure& which, std::string_view words) {
    return !words.empty() && which.text.find(words) != std::string::npos;
}

outcome<> take_steps(keys::gateway& at, const std::vector<key_step>& steps) {
    for (const key_step& each : steps) {
        const auto done = at.call(each.call, each.request);
        if (!done && !is_refusal(done.error(), each.harmless)) {
            return unexpected{done.error()};
        }
    }
    return {};
}

outcome<std::vector<json>> permissions_of(keys::gateway& at, const std::string& role) {
    const auto read = at.call("auth/role/get", {{"role", role}});
    if (!read && !is_refusal(read.error(), "role name not found")) {
        return unexpected{read.error()};
    }
    const json all = read ? member_of(*read, "perm") : json();
    return std::vector<json>(all.begin(), all.end());
}

} // namespace

outcome<std::vector<std::string>> granted_keys(keys::gateway& at, const std::string& name) {
    std::vector<std::string> prefixes;
    if (name.empty()) {
        return prefixes;
    }
    const auto all = permissions_of(at, name);
    if (!all) {
        return unexpected{all.error()};
    }
    for (const json& each : *all) {
        prefixes.push_back(keys::bytes_of(member_of(each, "key")));
    }
    return prefixes;
}

outcome<>
grant_keys(keys::gateway& at, const std::string& name, const std::vector<std::string>& prefixes) {
    if (prefixes.empty()) {
        return take_steps(
            at,
            {{"auth/user/delete", {{"name", name}}, "user name not found"},
             {"auth/role/delete", {{"role", name}}, "role name not found"}}
        );
    }
    const auto earlier = permissions_of(at, name);
    if (!earlier) {
        return unexpected{earlier.error()};
    }
    std::vector<key_step> steps{
        {"auth/role/add", {{"name", name}}, "already exists"},
        {"auth/user/add", {{"name", name}, {"options", {{"no_password", true}}}}, "already exists"},
        {"auth/user/grant", {{"user", name}, {"role", name}}}};
    // The new permissions come first, so that a running application loses none that it keeps.
    std::vector<json> ranges;
    for (const std::string& each : prefixes) {
        json permission = ranges.emplace_back(keys::range_of(each, true));
        permission["permType"] = "READWRITE";
        steps.push_back({"auth/role/grant", {{"name", name}, {"perm", permission}}});
    }
    for (const json& each : *earlier) {
        json range{{"key", text_of(each, "key")}, {"range_end", text_of(each, "range_end")}};
        if (std::find(ranges.begin(), ranges.end(), range) == ranges.end()) {
            range["role"] = name;
            steps.push_back({"auth/role/revoke", range, "permission is not granted"});
        }
    }
    return take_steps(at, steps);
}

} // namespace conclave::shell::cert
