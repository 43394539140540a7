/// The errors of etcd's API. Clients recognise them by their texts.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::kv {

/// The status codes of gRPC, with their numbers.
enum class grpc_code : std::uint8_t {
    ok,
    cancelled,
    unknown,
    invalid_argument,
    deadline_exceeded,
    not_found,
    already_exists,
    permission_denied,
    resource_exhausted,
    failed_precondition,
    aborted,
    out_of_range,
    unimplemented,
    internal,
    unavailable,
    data_loss,
    unauthenticated,
};

/// The outcome of a call that clients of etcd may rely on. The numbers are neither stored nor sent.
enum class error : std::uint8_t {
    none,
    canceled, ///< the watch stream ended because its server stops
    empty_key,
    key_not_found,
    value_provided,
    lease_provided,
    too_many_operations,
    duplicate_key,
    invalid_sort_option,
    invalid_alarm,
    compacted,
    future_revision,
    no_space,
    request_too_large,
    applied_without_answer, ///< the write has taken effect, but its answer is too large
    too_many_requests,
    lease_not_found,
    lease_exists,
    lease_ttl_too_large,
    malformed_request, ///< not a message of the expected type
    stopped,
    leader_changed,
    no_leader,
    timeout,
    timeout_after_leader_failure,
    timeout_after_connection_loss,
    deadline_exceeded, ///< a time limit that the client has set
    not_capable,       ///< an order came before `method::begin`
    corrupt,
    unimplemented,
    internal, ///< an exception has ended the call

    // Auth
    empty_user,
    empty_role,
    no_root_user,
    no_root_role,
    user_exists,
    user_not_found,
    role_exists,
    role_not_found,
    role_not_granted,
    permission_not_granted,
    permission_not_given,
    auth_not_enabled,
    auth_was_enabled,
    permission_denied,
    auth_failed,
    no_password_user,
    invalid_password,
    invalid_token,
    invalid_auth_management,

    // Lock and Election
    session_expired,
    election_not_leader,
    election_no_leader,
    missing_leader_key,

    // Cluster and Maintenance
    not_leader,
    bad_transferee,
    unhealthy,
    member_not_found,
    member_exists,
    peer_urls_exist,
    not_enough_started,
    not_learner,
    learner_not_ready,
    too_many_learners,
    bad_member_urls,
    reconfig_disabled,
    bad_membership,
    not_for_learner,
    bad_downgrade_version,
    bad_downgrade_target,
    no_downgrade,

    /// Clients open the stream again, and lose only the watches that do not fit.
    watches_evicted,
    /// The call was not executed, and another member may be able to serve it.
    try_another_member,
};

struct status {
    grpc_code code{};
    bytes_view text;
};

[[nodiscard]] status status_of(error which);

/// The same for a call of that method: Lock and Election report errors with the code "unknown", as
/// in etcd. Timeouts and errors after which a client should try again keep their code.
[[nodiscard]] status status_of(error which, method in);

} // namespace conclave::kv
