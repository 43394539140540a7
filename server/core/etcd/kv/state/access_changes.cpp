#include "server/core/etcd/kv/state/access_changes.hpp"

#include "server/core/etcd/kv/messages/auth_messages.hpp"

#include <conclave/identity.hpp>

#include <algorithm>

namespace conclave::kv {

namespace {

/// While authentication is enabled, one user must remain who can change users and roles.
bool is_protected(const access_table& access, text_view name) {
    return access.is_enabled() && name.value == root_name;
}

error enable_auth(access_table& access) {
    const user_record* const root = access.find_user(root_name);
    if (root == nullptr) {
        return error::no_root_user;
    }
    if (!root->has_role(root_name)) {
        return error::no_root_role;
    }
    access.enable();
    return error::none;
}

// ---- users ----

error put_with_password(access_table& access, text_view name, user_record user, text_view hashed) {
    if (user.has_password) {
        std::optional<bytes> text = base64_decoded(hashed.value);
        if (!text) {
            return error::invalid_password;
        }
        user.password_hash = *std::move(text);
    }
    user.password_revision = access.revision() + 1;
    return access.put_user(name.value, std::move(user));
}

error add_user(access_table& access, const user_add_request& asked) {
    if (asked.name.value.empty()) {
        return error::empty_user;
    }
    if (access.find_user(asked.name.value) != nullptr) {
        return error::user_exists;
    }
    user_record added;
    added.has_password = !asked.options || !asked.options->no_password;
    return put_with_password(access, asked.name, std::move(added), asked.hashed_password);
}

error change_password(access_table& access, const password_change_request& asked) {
    const user_record* const user = access.find_user(asked.name.value);
    return user == nullptr ? error::user_not_found
                           : put_with_password(access, asked.name, *user, asked.hashed_password);
}

error delete_user(access_table& access, const name_request& asked) {
    if (is_protected(access, asked.name)) {
        return error::invalid_auth_management;
    }
    if (access.find_user(asked.name.value) == nullptr) {
        return error::user_not_found;
    }
    access.erase_user(asked.name.value);
    return error::none;
}

error grant_role(access_table& access, const user_grant_request& asked) {
    const bytes_view role = asked.role.value;
    const user_record* const user = access.find_user(asked.user.value);
    if (user == nullptr) {
        return error::user_not_found;
    }
    if (role != root_name && access.find_role(role) == nullptr) {
        return error::role_not_found;
    }
    if (user->has_role(role)) {
        return error::none;
    }
    user_record changed = *user;
    changed.roles.emplace(std::lower_bound(changed.roles.begin(), changed.roles.end(), role), role);
    return access.put_user(asked.user.value, std::move(changed));
}

error revoke_role(access_table& access, const user_revoke_request& asked) {
    if (is_protected(access, asked.name) && is_protected(access, asked.role)) {
        return error::invalid_auth_management;
    }
    const user_record* const user = access.find_user(asked.name.value);
    if (user == nullptr) {
        return error::user_not_found;
    }
    user_record changed = *user;
    if (std::erase(changed.roles, asked.role.value) == 0) {
        return error::role_not_granted;
    }
    return access.put_user(asked.name.value, std::move(changed));
}

// ---- roles ----

error add_role(access_table& access, const name_request& asked) {
    if (asked.name.value.empty()) {
        return error::empty_role;
    }
    return access.find_role(asked.name.value) != nullptr ? error::role_exists
                                                         : access.put_role(asked.name.value, {});
}

error delete_role(access_table& access, const role_request& asked) {
    if (is_protected(access, asked.role)) {
        return error::invalid_auth_management;
    }
    if (access.find_role(asked.role.value) == nullptr) {
        return error::role_not_found;
    }
    access.erase_role(asked.role.value);
    return error::none;
}

auto is_permission_for(bytes_view key, bytes_view range_end) {
    return [=](const permission_record& each) {
        return each.key == key && each.range_end == range_end;
    };
}

error grant_permission(access_table& access, const role_grant_request& asked) {
    if (!asked.perm) {
        return error::permission_not_given;
    }
    const role_record* const role = access.find_role(asked.name.value);
    if (role == nullptr) {
        return error::role_not_found;
    }
    const permission& granted = *asked.perm;
    std::vector<permission_record> all = role->permissions;
    auto place = std::ranges::find_if(all, is_permission_for(granted.key, granted.range_end));
    if (place == all.end()) {
        place = all.insert(
            std::ranges::upper_bound(all, granted.key, std::less<>{}, &permission_record::key),
            {0, bytes{granted.key}, bytes{granted.range_end}}
        );
    }
    place->type = static_cast<std::int32_t>(granted.type);
    return access.put_role(asked.name.value, std::move(all));
}

error revoke_permission(access_table& access, const role_revoke_request& asked) {
    const role_record* const role = access.find_role(asked.role.value);
    if (role == nullptr) {
        return error::role_not_found;
    }
    std::vector<permission_record> all = role->permissions;
    if (std::erase_if(all, is_permission_for(asked.key, asked.range_end)) == 0) {
        return error::permission_not_granted;
    }
    return access.put_role(asked.role.value, std::move(all));
}

template <class Request>
error decode_for(
    error (*run)(access_table&, const Request&), access_table& access, bytes_view request
) {
    const auto asked = kv::decode<Request>(request);
    return asked ? run(access, *asked) : error::malformed_request;
}

} // namespace

error change_access(access_table& access, method what, bytes_view request) {
    switch (what) {
    case method::auth_enable:
        return enable_auth(access);
    case method::auth_disable:
        access.disable();
        return error::none;
    case method::user_add:
        return decode_for(add_user, access, request);
    case method::user_delete:
        return decode_for(delete_user, access, request);
    case method::user_change_password:
        return decode_for(change_password, access, request);
    case method::user_grant:
        return decode_for(grant_role, access, request);
    case method::user_revoke:
        return decode_for(revoke_role, access, request);
    case method::role_add:
        return decode_for(add_role, access, request);
    case method::role_delete:
        return decode_for(delete_role, access, request);
    case method::role_grant:
        return decode_for(grant_permission, access, request);
    case method::role_revoke:
        return decode_for(revoke_permission, access, request);
    default:
        return error::unimplemented;
    }
}

} // namespace conclave::kv
