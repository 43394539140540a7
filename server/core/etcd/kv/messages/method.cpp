#include "server/core/etcd/kv/messages/method.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

constexpr method_description descriptions[] = {
    {method::put, "/etcdserverpb.KV/Put"},
    {method::range, "/etcdserverpb.KV/Range"},
    {method::txn, "/etcdserverpb.KV/Txn"},
    {method::delete_range, "/etcdserverpb.KV/DeleteRange"},
    {method::compact, "/etcdserverpb.KV/Compact"},
    {method::watch, "/etcdserverpb.Watch/Watch"},
    {method::lease_keep_alive, "/etcdserverpb.Lease/LeaseKeepAlive"},
    {method::lease_grant, "/etcdserverpb.Lease/LeaseGrant"},
    {method::lease_revoke, "/etcdserverpb.Lease/LeaseRevoke"},
    {method::lease_time_to_live, "/etcdserverpb.Lease/LeaseTimeToLive"},
    {method::lease_leases, "/etcdserverpb.Lease/LeaseLeases"},
    {method::lock, "/v3lockpb.Lock/Lock"},
    {method::unlock, "/v3lockpb.Lock/Unlock"},
    {method::campaign, "/v3electionpb.Election/Campaign"},
    {method::proclaim, "/v3electionpb.Election/Proclaim"},
    {method::resign, "/v3electionpb.Election/Resign"},
    {method::leader, "/v3electionpb.Election/Leader"},
    {method::observe, "/v3electionpb.Election/Observe"},
    {method::range_stream, "/etcdserverpb.KV/RangeStream"},
    {method::member_list, "/etcdserverpb.Cluster/MemberList"},
    {method::member_add, "/etcdserverpb.Cluster/MemberAdd"},
    {method::member_remove, "/etcdserverpb.Cluster/MemberRemove"},
    {method::member_update, "/etcdserverpb.Cluster/MemberUpdate"},
    {method::member_promote, "/etcdserverpb.Cluster/MemberPromote"},
    {method::status, "/etcdserverpb.Maintenance/Status"},
    {method::alarm, "/etcdserverpb.Maintenance/Alarm"},
    {method::hash_kv, "/etcdserverpb.Maintenance/HashKV"},
    {method::hash, "/etcdserverpb.Maintenance/Hash"},
    {method::snapshot, "/etcdserverpb.Maintenance/Snapshot"},
    {method::move_leader, "/etcdserverpb.Maintenance/MoveLeader"},
    {method::defragment, "/etcdserverpb.Maintenance/Defragment"},
    {method::downgrade, "/etcdserverpb.Maintenance/Downgrade"},
    {method::authenticate, "/etcdserverpb.Auth/Authenticate"},
    {method::auth_enable, "/etcdserverpb.Auth/AuthEnable"},
    {method::auth_disable, "/etcdserverpb.Auth/AuthDisable"},
    {method::auth_status, "/etcdserverpb.Auth/AuthStatus"},
    {method::user_add, "/etcdserverpb.Auth/UserAdd"},
    {method::user_get, "/etcdserverpb.Auth/UserGet"},
    {method::user_list, "/etcdserverpb.Auth/UserList"},
    {method::user_delete, "/etcdserverpb.Auth/UserDelete"},
    {method::user_change_password, "/etcdserverpb.Auth/UserChangePassword"},
    {method::user_grant, "/etcdserverpb.Auth/UserGrantRole"},
    {method::user_revoke, "/etcdserverpb.Auth/UserRevokeRole"},
    {method::role_add, "/etcdserverpb.Auth/RoleAdd"},
    {method::role_get, "/etcdserverpb.Auth/RoleGet"},
    {method::role_list, "/etcdserverpb.Auth/RoleList"},
    {method::role_delete, "/etcdserverpb.Auth/RoleDelete"},
    {method::role_grant, "/etcdserverpb.Auth/RoleGrantPermission"},
    {method::role_revoke, "/etcdserverpb.Auth/RoleRevokePermission"},
};

} // namespace

std::span<const method_description> public_methods() {
    return descriptions;
}

method_description describe(method which) {
    const auto* const found = std::ranges::find(descriptions, which, &method_description::what);
    return found != std::end(descriptions) ? *found
                                           : method_description{which, "/conclave/Internal"};
}

} // namespace conclave::kv
