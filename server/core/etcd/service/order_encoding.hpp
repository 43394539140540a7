/// The bytes of a write of an etcd client, on its way to the leader and in the log
/// (docs/formats/peer-messages.md, history.md).
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/replica/peer_message.hpp"

#include <cstdint>
#include <optional>
#include <variant>

namespace conclave::etcd {

// ---- on the way to the leader ----

/// `user`: an encoded `kv::caller`. The request has no body yet.
[[nodiscard]] replica::forwarded_request request_of(kv::method what, bytes_view user);

[[nodiscard]] bool is_order(const replica::forwarded_request& request);

/// Precondition for both: `is_order`.
[[nodiscard]] kv::method method_of(const replica::forwarded_request& request);
[[nodiscard]] bytes_view caller_of(const replica::forwarded_request& request);

// ---- in the log ----

/// The leader's decision about a write that it does not log as an order.
enum class verdict {
    alarm_disarmed, ///< the write has ended the alarm about the quota
    exceeds_quota,  ///< it raises that alarm
    meets_alarm,
    not_capable, ///< only in the logs of earlier releases
    too_costly,
    reconfig_disabled,
    change_in_progress,
    stale_members,
    bad_members,
    learner_not_ready,
    no_quorum,
    unknown,
};

/// The error that the client gets.
[[nodiscard]] kv::error error_of(verdict decided);

using decision = std::variant<kv::order, verdict>;

[[nodiscard]] bytes encode_decision(const decision& from);

/// True for the body of an entry that is meant for `decode_decision`.
[[nodiscard]] bool is_decision(bytes_view body);

/// @return nothing if the body is damaged. An order is a view of `body`.
[[nodiscard]] std::optional<decision> decode_decision(bytes_view body);

} // namespace conclave::etcd
