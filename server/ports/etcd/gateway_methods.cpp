#include "server/ports/etcd/gateway_methods.hpp"

#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/lock_messages.hpp"
#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/ports/etcd/json_reader.hpp"

#include <algorithm>
#include <array>

namespace conclave::etcd {

namespace {

using kv::method;

template <class Request, class Answer>
constexpr gateway_method row(bytes_view path, method what) {
    return {path, what, encode_json<Request>, json_conversion::of<Answer>};
}

/// The most frequent ones first. Those of leases have two paths in etcd as well.
constexpr std::array methods{
    row<kv::range_request, kv::range_response>("/kv/range", method::range),
    row<kv::put_request, kv::put_response>("/kv/put", method::put),
    row<kv::txn_request, kv::txn_response>("/kv/txn", method::txn),
    row<kv::lease_request, kv::lease_keep_alive_response>(
        "/lease/keepalive", method::lease_keep_alive
    ),
    row<kv::watch_request, kv::watch_response>("/watch", method::watch),
    row<kv::delete_range_request, kv::delete_range_response>(
        "/kv/deleterange", method::delete_range
    ),
    row<kv::compaction_request, kv::header_response>("/kv/compaction", method::compact),
    row<kv::lease_grant_request, kv::lease_grant_response>("/lease/grant", method::lease_grant),
    row<kv::lease_request, kv::header_response>("/lease/revoke", method::lease_revoke),
    row<kv::lease_request, kv::header_response>("/kv/lease/revoke", method::lease_revoke),
    row<kv::lease_time_to_live_request, kv::lease_time_to_live_response>(
        "/lease/timetolive", method::lease_time_to_live
    ),
    row<kv::lease_time_to_live_request, kv::lease_time_to_live_response>(
        "/kv/lease/timetolive", method::lease_time_to_live
    ),
    row<kv::empty_request, kv::lease_leases_response>("/lease/leases", method::lease_leases),
    row<kv::empty_request, kv::lease_leases_response>("/kv/lease/leases", method::lease_leases),
    row<kv::lock_request, kv::lock_response>("/lock/lock", method::lock),
    row<kv::unlock_request, kv::header_response>("/lock/unlock", method::unlock),
    row<kv::campaign_request, kv::campaign_response>("/election/campaign", method::campaign),
    row<kv::proclaim_request, kv::header_response>("/election/proclaim", method::proclaim),
    row<kv::proclaim_request, kv::header_response>("/election/resign", method::resign),
    row<kv::leader_request, kv::leader_response>("/election/leader", method::leader),
    row<kv::leader_request, kv::leader_response>("/election/observe", method::observe),
    row<kv::authenticate_request, kv::authenticate_response>(
        "/auth/authenticate", method::authenticate
    ),
    row<kv::empty_request, kv::header_response>("/auth/enable", method::auth_enable),
    row<kv::empty_request, kv::header_response>("/auth/disable", method::auth_disable),
    row<kv::empty_request, kv::auth_status_response>("/auth/status", method::auth_status),
    row<kv::user_add_request, kv::header_response>("/auth/user/add", method::user_add),
    row<kv::name_request, kv::roles_response>("/auth/user/get", method::user_get),
    row<kv::empty_request, kv::users_response>("/auth/user/list", method::user_list),
    row<kv::name_request, kv::header_response>("/auth/user/delete", method::user_delete),
    row<kv::password_change_request, kv::header_response>(
        "/auth/user/changepw", method::user_change_password
    ),
    row<kv::user_grant_request, kv::header_response>("/auth/user/grant", method::user_grant),
    row<kv::user_revoke_request, kv::header_response>("/auth/user/revoke", method::user_revoke),
    row<kv::name_request, kv::header_response>("/auth/role/add", method::role_add),
    row<kv::role_request, kv::role_get_response>("/auth/role/get", method::role_get),
    row<kv::empty_request, kv::roles_response>("/auth/role/list", method::role_list),
    row<kv::role_request, kv::header_response>("/auth/role/delete", method::role_delete),
    row<kv::role_grant_request, kv::header_response>("/auth/role/grant", method::role_grant),
    row<kv::role_revoke_request, kv::header_response>("/auth/role/revoke", method::role_revoke),
    row<kv::member_list_request, kv::member_list_response>(
        "/cluster/member/list", method::member_list
    ),
    row<kv::empty_request, kv::status_response>("/maintenance/status", method::status),
    row<kv::alarm_request, kv::alarm_response>("/maintenance/alarm", method::alarm),
    row<kv::empty_request, kv::hash_response>("/maintenance/hash", method::hash),
    row<kv::hash_request, kv::hash_response>("/maintenance/hashkv", method::hash_kv),
    row<kv::empty_request, kv::snapshot_response>("/maintenance/snapshot", method::snapshot),
    row<kv::empty_request, kv::header_response>("/maintenance/defragment", method::defragment),
    row<kv::move_leader_request, kv::header_response>(
        "/maintenance/transfer-leadership", method::move_leader
    ),
    row<kv::downgrade_request, kv::header_response>("/maintenance/downgrade", method::downgrade),
    row<kv::member_add_request, kv::member_add_response>("/cluster/member/add", method::member_add),
    row<kv::member_request, kv::member_list_response>(
        "/cluster/member/remove", method::member_remove
    ),
    row<kv::member_request, kv::member_list_response>(
        "/cluster/member/update", method::member_update
    ),
    row<kv::member_request, kv::member_list_response>(
        "/cluster/member/promote", method::member_promote
    ),
};

} // namespace

const gateway_method* find_gateway_method(bytes_view path) {
    const auto* const found = std::ranges::find(methods, path, &gateway_method::path);
    return found == methods.end() ? nullptr : found;
}

} // namespace conclave::etcd
