#include "server/core/etcd/kv/state/access_reads.hpp"

#include "server/core/etcd/kv/messages/auth_messages.hpp"

namespace conclave::kv {

namespace {

template <class Record>
std::vector<text_view> names_in(const access_table::by_name<Record>& all) {
    std::vector<text_view> names;
    names.reserve(all.size());
    for (const auto& each : all) {
        names.push_back({each.first});
    }
    return names;
}

result<bytes, error> get_user(const access_table& access, bytes_view request) {
    const auto asked = kv::decode<name_request>(request);
    const user_record* const user = asked ? access.find_user(asked->name.value) : nullptr;
    if (user == nullptr) {
        return unexpected{asked ? error::user_not_found : error::malformed_request};
    }
    roles_response answer;
    for (const bytes& each : user->roles) {
        answer.roles.push_back({each});
    }
    return encode(answer);
}

result<bytes, error> get_role(const access_table& access, bytes_view request) {
    const auto asked = kv::decode<role_request>(request);
    const role_record* const role = asked ? access.find_role(asked->role.value) : nullptr;
    if (role == nullptr) {
        return unexpected{asked ? error::role_not_found : error::malformed_request};
    }
    role_get_response answer;
    if (asked->role.value == root_name) { // its stored permissions have no effect
        answer.perm.push_back({permission_type::read_write, {}, {"\0", 1}});
        return encode(answer);
    }
    for (const permission_record& each : role->permissions) {
        answer.perm.push_back({static_cast<permission_type>(each.type), each.key, each.range_end});
    }
    return encode(answer);
}

} // namespace

result<bytes, error> read_access(const access_table& access, method what, bytes_view request) {
    switch (what) {
    case method::auth_status:
        return encode(auth_status_response{{}, access.is_enabled(), access.revision()});
    case method::user_get:
        return get_user(access, request);
    case method::user_list:
        return encode(users_response{{}, names_in(access.users())});
    case method::role_get:
        return get_role(access, request);
    case method::role_list:
        return encode(roles_response{{}, names_in(access.roles())});
    default:
        return unexpected{error::unimplemented};
    }
}

} // namespace conclave::kv
