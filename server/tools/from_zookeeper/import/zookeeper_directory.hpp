/// Reads the state of a stopped ZooKeeper server from its directories.
#pragma once

#include "server/tools/from_zookeeper/import/zookeeper_state.hpp"

#include <conclave/result.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace conclave::maintenance {

/// The state, and notes for the operator.
struct zookeeper_import {
    std::unique_ptr<zookeeper_state> state;
    std::string snapshot; ///< path of the one that was used; empty if the log holds everything
    zxid snapshot_at;     ///< later transactions came from the log
    std::int64_t replayed_count = 0;
    std::uint32_t epoch = 0;       ///< the highest one that the server has known
    bool is_digest_proved = false; ///< the tree has the digest that ZooKeeper recorded
    std::vector<std::string> notes;
};

enum class zookeeper_log_use {
    required, ///< a snapshot without its transaction log is an error
    ignored,  ///< read only the snapshot, at the request of the operator
};

/// Reads the newest valid snapshot and the transactions after it, as the server itself would at its
/// start. Without a valid snapshot, reads all transactions, from the first one on.
///
/// Both directories may be named with or without "version-2"; an empty `log_directory` is the same
/// as `data_directory`. A single snapshot file may be named instead of `data_directory`; no log is
/// required then.
/// @return on failure a sentence that says what is wrong with which file, and what to do
[[nodiscard]] result<zookeeper_import, std::string> read_zookeeper_directories(
    const std::string& data_directory,
    const std::string& log_directory,
    zookeeper_log_use log = zookeeper_log_use::required
);

} // namespace conclave::maintenance
