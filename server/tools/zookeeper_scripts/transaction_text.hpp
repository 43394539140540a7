/// Describes a transaction of ZooKeeper's log in one line, as TxnLogToolkit does.
#pragma once

#include <conclave/types.hpp>

#include <string>

namespace conclave::zookeeper_scripts {

/// `record` is a whole transaction: header, body and perhaps a digest. The text ends with a line
/// break.
/// @throws std::runtime_error if `record` cannot be decoded
[[nodiscard]] std::string describe_transaction(bytes_view record);

/// The zxid in the header of `record`.
/// @throws std::runtime_error if `record` cannot be decoded
[[nodiscard]] zxid zxid_of(bytes_view record);

} // namespace conclave::zookeeper_scripts
