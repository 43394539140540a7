/// Reads the end of ZooKeeper's transaction log, also while the server appends to it.
#pragma once

#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_listing.hpp"
#include "server/tools/maintenance/data_place.hpp"

namespace conclave::takeover {

/// @throws refusal if a directory cannot be read
[[nodiscard]] maintenance::zookeeper_listing list_files(const maintenance::data_place& of);

/// True if a process has the newest log file open for writing. Only root and the owner of the file
/// can find that out; others get nothing.
[[nodiscard]] std::optional<bool> is_log_in_use(const maintenance::zookeeper_listing& files);

class log_tail {
public:
    /// Reading begins with the file that holds the transaction `from`, or with the oldest one.
    log_tail(maintenance::data_place place, zxid from) : place_(std::move(place)), file_(from) {}

    /// Visits the complete transactions that earlier calls have not, until `visit` returns false.
    /// @return an error if a file is damaged or cannot be opened
    /// @throws refusal as `list_files`
    [[nodiscard]] result<void, std::string> read(maintenance::zookeeper_log_visitor visit);

private:
    maintenance::data_place place_;
    zxid file_;                 ///< the name of the file that was read last
    std::uint64_t skipped_ = 0; ///< the size of the transactions read in that file
};

} // namespace conclave::takeover
