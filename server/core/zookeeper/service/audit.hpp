/// Who changed what, and whether it succeeded: what the audit log is made of, with the operations
/// and the fields of ZooKeeper's.
#pragma once

#include "server/core/replica/audit_event.hpp"

#include <vector>

#include "conclave/protocol.hpp"

namespace conclave::zookeeper {

using replica::audit_event;

struct write_result;

/// What a request asks for, in so many events as it has operations; to be completed with its
/// outcome. Empty for requests that are not audited.
[[nodiscard]] std::vector<audit_event> audit_of_request(opcode type, bytes_view body);

/// The events of a write whose outcome is known: of a multi either each operation, or one failure.
[[nodiscard]] std::vector<audit_event>
audit_of_outcome(std::vector<audit_event> asked, opcode type, const write_result& outcome);

} // namespace conclave::zookeeper
