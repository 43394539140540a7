/// From a ZooKeeper server's directories to a data directory of Conclave's.
#pragma once

#include "server/core/replica/history_row.hpp"
#include "server/core/rows/digest.hpp"
#include "server/disk/log/file_system.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_directory.hpp"
#include "server/tools/maintenance/data_place.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace conclave::maintenance {

struct import_report {
    std::string snapshot; ///< empty if the log holds everything
    zxid snapshot_at;
    zxid last;
    std::int64_t replayed_count = 0;
    std::int64_t node_count = 0;
    std::int64_t session_count = 0;
    std::string digest; ///< of Conclave's tree, hexadecimal
    bool is_digest_proved = false;
    std::vector<std::string> notes;
};

/// Nothing is written unless the whole state could be read. The same files give the same state
/// wherever they are imported, so each server of an ensemble imports them by itself. So do the
/// files of two servers that stopped at the same zxid.
/// @return a sentence that says what is wrong and what to do
[[nodiscard]] result<import_report, std::string> import_zookeeper(
    txnlog::file_system& files,
    const std::string& data_directory,
    const std::string& log_directory,
    const data_place& into,
    zookeeper_log_use log = zookeeper_log_use::required
);

[[nodiscard]] std::string to_text(const import_report& report);

} // namespace conclave::maintenance
