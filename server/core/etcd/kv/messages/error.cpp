#include "server/core/etcd/kv/messages/error.hpp"

namespace conclave::kv {

status status_of(error which) {
    using code = grpc_code;
    switch (which) {
    case error::none:
        return {code::ok, ""};
    case error::canceled:
        return {code::cancelled, "etcdserver: watch canceled"};
    case error::empty_key:
        return {code::invalid_argument, "etcdserver: key is not provided"};
    case error::key_not_found:
        return {code::invalid_argument, "etcdserver: key not found"};
    case error::value_provided:
        return {code::invalid_argument, "etcdserver: value is provided"};
    case error::lease_provided:
        return {code::invalid_argument, "etcdserver: lease is provided"};
    case error::too_many_operations:
        return {code::invalid_argument, "etcdserver: too many operations in txn request"};
    case error::duplicate_key:
        return {code::invalid_argument, "etcdserver: duplicate key given in txn request"};
    case error::invalid_sort_option:
        return {code::invalid_argument, "etcdserver: invalid sort option"};
    case error::invalid_alarm:
        return {code::invalid_argument, "etcdserver: invalid alarm request"};
    case error::compacted:
        return {code::out_of_range, "etcdserver: mvcc: required revision has been compacted"};
    case error::future_revision:
        return {code::out_of_range, "etcdserver: mvcc: required revision is a future revision"};
    case error::no_space:
        return {code::resource_exhausted, "etcdserver: mvcc: database space exceeded"};
    case error::request_too_large:
        return {code::invalid_argument, "etcdserver: request is too large"};
    case error::applied_without_answer: // gRPC's code for a response above its own limit
        return {
            code::resource_exhausted,
            "etcdserver: the write has taken effect, but its response is too large to send; do "
            "not repeat it"};
    case error::too_many_requests:
        return {code::resource_exhausted, "etcdserver: too many requests"};
    case error::lease_not_found:
        return {code::not_found, "etcdserver: requested lease not found"};
    case error::lease_exists:
        return {code::failed_precondition, "etcdserver: lease already exists"};
    case error::lease_ttl_too_large:
        return {code::out_of_range, "etcdserver: too large lease TTL"};
    case error::malformed_request:
        return {code::internal, "grpc: failed to unmarshal the received message"};
    case error::stopped:
        return {code::unavailable, "etcdserver: server stopped"};
    case error::leader_changed:
        return {code::unavailable, "etcdserver: leader changed"};
    case error::no_leader:
        return {code::unavailable, "etcdserver: no leader"};
    case error::timeout:
        return {code::unavailable, "etcdserver: request timed out"};
    case error::timeout_after_leader_failure:
        return {
            code::unavailable,
            "etcdserver: request timed out, possibly due to previous leader failure"};
    case error::timeout_after_connection_loss:
        return {
            code::unavailable, "etcdserver: request timed out, possibly due to connection lost"};
    case error::deadline_exceeded:
        return {code::deadline_exceeded, "context deadline exceeded"};
    case error::not_capable:
        return {code::failed_precondition, "etcdserver: not capable"};
    case error::internal:
        return {code::internal, "etcdserver: internal error; the log of the server has the cause"};
    case error::corrupt:
        return {code::data_loss, "etcdserver: corrupt cluster"};
    case error::unimplemented:
        return {code::unimplemented, "not implemented"};
    case error::empty_user:
        return {code::invalid_argument, "etcdserver: user name is empty"};
    case error::empty_role:
        return {code::invalid_argument, "etcdserver: role name is empty"};
    case error::no_root_user:
        return {code::failed_precondition, "etcdserver: root user does not exist"};
    case error::no_root_role:
        return {code::failed_precondition, "etcdserver: root user does not have root role"};
    case error::user_exists:
        return {code::failed_precondition, "etcdserver: user name already exists"};
    case error::user_not_found:
        return {code::failed_precondition, "etcdserver: user name not found"};
    case error::role_exists:
        return {code::failed_precondition, "etcdserver: role name already exists"};
    case error::role_not_found:
        return {code::failed_precondition, "etcdserver: role name not found"};
    case error::role_not_granted:
        return {code::failed_precondition, "etcdserver: role is not granted to the user"};
    case error::permission_not_granted:
        return {code::failed_precondition, "etcdserver: permission is not granted to the role"};
    case error::permission_not_given:
        return {code::invalid_argument, "etcdserver: permission not given"};
    case error::auth_not_enabled:
        return {code::failed_precondition, "etcdserver: authentication is not enabled"};
    case error::auth_was_enabled:
        return {code::unavailable, "etcdserver: authentication was enabled, open the stream again"};
    case error::permission_denied:
        return {code::permission_denied, "etcdserver: permission denied"};
    case error::auth_failed:
        return {
            code::invalid_argument,
            "etcdserver: authentication failed, invalid user ID or password"};
    case error::no_password_user:
        return {
            code::unknown, "auth: authentication failed, password was given for no password user"};
    case error::invalid_password:
        return {
            code::invalid_argument,
            "etcdserver: password contains a zero byte, or hashedPassword is not base64"};
    case error::invalid_token:
        return {code::unauthenticated, "etcdserver: invalid auth token"};
    case error::invalid_auth_management:
        return {code::invalid_argument, "etcdserver: invalid auth management"};
    case error::session_expired:
        return {code::unknown, "mutex: session is expired"};
    case error::election_not_leader:
        return {code::unknown, "election: not leader"};
    case error::election_no_leader:
        return {code::unknown, "election: no leader"};
    case error::missing_leader_key:
        return {code::unknown, "\"leader\" field must be provided"};
    case error::not_leader:
        return {code::failed_precondition, "etcdserver: not leader"};
    case error::bad_transferee:
        return {code::failed_precondition, "etcdserver: bad leader transferee"};
    case error::watches_evicted:
        return {code::unavailable, "etcdserver: too many watches, open the stream again"};
    case error::try_another_member:
        // Go's client recognizes this exact text as safe, and repeats even a write.
        return {code::unavailable, "there is no connection available"};
    case error::unhealthy:
        return {code::unavailable, "etcdserver: unhealthy cluster"};
    case error::member_not_found:
        return {code::not_found, "etcdserver: member not found"};
    case error::member_exists:
        return {code::failed_precondition, "etcdserver: member ID already exist"};
    case error::peer_urls_exist:
        return {code::failed_precondition, "etcdserver: Peer URLs already exists"};
    case error::not_enough_started:
        return {
            code::failed_precondition,
            "etcdserver: re-configuration failed due to not enough started members"};
    case error::not_learner:
        return {code::failed_precondition, "etcdserver: can only promote a learner member"};
    case error::learner_not_ready:
        return {
            code::failed_precondition,
            "etcdserver: can only promote a learner member which is in sync with leader"};
    case error::too_many_learners:
        return {code::failed_precondition, "etcdserver: too many learner members in cluster"};
    case error::reconfig_disabled:
        return {
            code::failed_precondition,
            "etcdserver: member changes need an ensemble with etcd.reconfigEnabled=true"};
    case error::bad_membership:
        return {
            code::failed_precondition,
            "etcdserver: the configuration does not allow these members: see standaloneEnabled, "
            "multiAddress.enabled and groups"};
    case error::bad_member_urls:
        return {code::invalid_argument, "etcdserver: given member URLs are invalid"};
    case error::not_for_learner:
        return {code::failed_precondition, "etcdserver: rpc not supported for learner"};
    case error::bad_downgrade_version:
        return {code::invalid_argument, "etcdserver: wrong downgrade target version format"};
    case error::bad_downgrade_target:
        return {code::invalid_argument, "etcdserver: invalid downgrade target version"};
    case error::no_downgrade:
        return {code::failed_precondition, "etcdserver: no inflight downgrade job"};
    }
    return {code::unknown, "unknown error"};
}

status status_of(error which, method in) {
    using code = grpc_code;
    const status usual = status_of(which);
    const bool keeps_code = !is_lock_call(in) || usual.code == code::ok ||
                            usual.code == code::unavailable ||
                            usual.code == code::deadline_exceeded || usual.code == code::internal;
    return {keeps_code ? usual.code : code::unknown, usual.text};
}

} // namespace conclave::kv
