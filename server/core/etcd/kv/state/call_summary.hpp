/// Describes calls for statistics and the audit log. Any request has a result, which never contains
/// a value or a password.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"

#include <conclave/function_ref.hpp>

#include <optional>
#include <vector>

namespace conclave::kv {

struct call_summary {
    bytes_view key; ///< a view of the request; of a Txn its first key; empty: none
    bool is_change = false;
};

[[nodiscard]] call_summary summarize(method what, bytes_view request);

/// Visits the operations on keys of a call, with the size of each. Of a Txn these are the
/// writes of the branch with more writes and the reads of the branch with more reads, or its
/// comparisons if it has no operation.
void for_each_operation(
    method what,
    bytes_view request,
    function_ref<void(const call_summary& operation, std::size_t size)> visit
);

/// The lease in an answer of this server to LeaseGrant or LeaseKeepAlive.
[[nodiscard]] lease_id lease_in_answer(bytes_view answer);

/// 16 hexadecimal digits, as etcdctl writes them.
[[nodiscard]] bytes lease_text(lease_id id);

/// The first 1,024 bytes of a key in UTF-8. Spaces, backslashes, control characters and invalid
/// text are written as \xNN.
[[nodiscard]] bytes key_text(bytes_view key);

struct audited_action {
    method what{};
    bytes target;

    friend bool operator==(const audited_action&, const audited_action&) = default;
};

/// True for changes, logins and snapshots.
[[nodiscard]] bool is_audited(method what, const call_summary& summary);

/// The actions of an audited call: one, or those writes of a Txn that were executed. Without an
/// answer, all writes of a Txn.
[[nodiscard]] std::vector<audited_action>
audited_actions(method what, bytes_view request, std::optional<bytes_view> answer);

} // namespace conclave::kv
