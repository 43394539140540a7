/// The facts that the service keeps with a write until it is applied.
#pragma once

#include "server/core/entries/transaction.hpp"
#include "server/core/replica/audit_event.hpp"
#include "server/core/replica/write_pipeline.hpp"

#include <conclave/protocol.hpp>

#include <chrono>
#include <vector>

namespace conclave::zookeeper {

/// Keeping the transaction of a write that was prepared here spares decoding it again.
struct write_notes : replica::write_notes {
    replica::time_point arrived{};
    std::chrono::microseconds decoding{};
    entries::transaction what;      ///< if it was prepared here
    std::vector<opcode> operations; ///< of a multi that was prepared here
    std::vector<replica::audit_event> audited;
    std::size_t size = 0; ///< its part of `connection::write_size`
    /// Set if the server ends a session: the session of the transaction, which is 0 for an expiry.
    std::optional<session_id> forced_as;
    bool is_resumption = false; ///< the empty write of a resumed session; no client has sent it
};

/// Precondition: the write is of this service.
[[nodiscard]] inline write_notes& notes_of(const replica::own_write& write) {
    return static_cast<write_notes&>(*write.notes);
}

[[nodiscard]] inline opcode type_of(const replica::forwarded_request& request) {
    return static_cast<opcode>(request.type);
}

} // namespace conclave::zookeeper
