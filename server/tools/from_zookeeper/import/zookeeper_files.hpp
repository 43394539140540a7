/// The two kinds of files in which ZooKeeper 3.4 to 3.9 keep their state.
#pragma once

#include "server/tools/from_zookeeper/import/zookeeper_state.hpp"
#include "server/tools/maintenance/archive_reader.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>

#include <optional>
#include <string>

namespace conclave::maintenance {

/// The digest in a snapshot, and its zxid.
struct zookeeper_digest_point {
    zxid at;
    zookeeper_digest sum;
};

/// Reads a snapshot into the empty `into`, and verifies its checksums.
/// @return its digest, if it has one; on failure a sentence that says what is wrong and where
[[nodiscard]] result<std::optional<zookeeper_digest_point>, std::string>
read_zookeeper_snapshot(octet_source& from, zookeeper_database& into);

/// Reads a snapshot as a leader sends it: without header and checksums. `from` reports errors.
void read_zookeeper_snapshot_body(archive_reader& from, zookeeper_database& into);

/// True if the file begins like a snapshot. Its name does not matter.
[[nodiscard]] bool is_zookeeper_snapshot(const std::string& path);

/// How a log file ended.
struct zookeeper_log_end {
    std::uint64_t offset = 0; ///< after the last complete transaction
    bool is_torn = false;     ///< an incomplete transaction follows there
};

/// Receives a transaction, and its digest if there is one. Returns false to stop.
using zookeeper_log_visitor =
    function_ref<bool(const zookeeper_transaction&, std::optional<zookeeper_digest>)>;

/// Reads a log up to the zeros after its last transaction, or up to an incomplete transaction.
/// @return an error message if the log is damaged: a complete transaction has a wrong checksum
[[nodiscard]] result<zookeeper_log_end, std::string>
read_zookeeper_log(octet_source& from, zookeeper_log_visitor visit);

/// The digest after the body of a transaction. Nothing if the remaining bytes have another size.
[[nodiscard]] std::optional<zookeeper_digest> digest_behind(std::int32_t type, bytes_view body);

} // namespace conclave::maintenance
