/// Applies the end of etcd's write-ahead log to the copy of its database.
#pragma once

#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/etcd_log.hpp"
#include "server/tools/from_etcd/key_copy.hpp"

namespace conclave::migration {

/// The log holds requests, also those that etcd has refused because of rights or of an alarm. They
/// are refused here too. A write that only a limit of Conclave refuses ends the import.
///
/// Entries that are not marked as committed are applied as well: etcd acknowledges a write before
/// that mark is on disk.
/// Precondition: the copy holds everything in `database`.
/// @throws refusal
void replay(const etcd_log& log, const etcd_database& database, key_copy& to);

struct logged_write {
    kv::method what{};
    bytes_view request;
};

/// Returns nothing for an entry of the log that changes no key, lease, user, role or alarm.
[[nodiscard]] std::optional<logged_write> write_in(bytes_view entry);

} // namespace conclave::migration
