/// `conclaved backup`: copies data from the admin endpoint of a running server to a directory.
#pragma once

#include "server/tools/commands/admin_client.hpp"

#include <conclave/result.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace conclave {

struct backup_order {
    std::vector<admin_address>
        from; ///< servers of one ensemble; the first that can be reached is used
    std::filesystem::path into;
    bool is_whole = false;      ///< take a snapshot even if the new transactions would be enough
    std::size_t kept_count = 0; ///< see `maintenance::expired_series`; 0: keep everything
    std::string tenant{};       ///< empty: the whole cluster
};

/// Takes a snapshot, or, if the backup already has one, the transactions since the last backup.
/// Each file is verified and durable before the manifest lists it. A backup that fails leaves
/// nothing behind.
/// @return a report for the operator; on failure a sentence that says what is wrong and what to do
[[nodiscard]] result<std::string, std::string> take_backup(const backup_order& order);

/// Prints a line to standard error if the directory has files that no restore would use.
void warn_of_unlisted_files(const std::filesystem::path& backup);

} // namespace conclave
