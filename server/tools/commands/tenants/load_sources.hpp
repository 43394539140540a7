/// Reads the sources of `conclave tenant load`.
#pragma once

#include "server/tools/maintenance/backup_state.hpp"
#include "server/tools/maintenance/tenant_copy.hpp"

#include <vector>

namespace conclave {

struct load_sources {
    std::string backup;
    std::vector<std::string> of_zookeeper; ///< its data, and perhaps its log
    std::vector<std::string> of_etcd;      ///< the same

    bool is_snapshot_only = false;
    maintenance::backup_target target;
    std::string tenant_in_backup; ///< empty: the one of the same name

    /// Tells the kinds apart by their files.
    /// @return an error message if they cannot be combined; else an empty string
    [[nodiscard]] std::string classify(const std::vector<std::string>& given);
};

struct source_facts {
    std::optional<rows::digest> of_nodes; ///< nothing: the sources have no znodes
    std::optional<rows::digest> of_keys;
    zxid seen;           ///< the newest that a client of the source may have seen
    std::string cluster; ///< of a backup: the id of its ensemble, hexadecimal
    bool is_old = false; ///< clients may have seen a later state
    /// False if the source is the tenant `default` of a backup, and the user has not named it.
    bool names_tenant = true;
};

/// Adds all data to `into`, and prints what it has read. `scratch` is an empty directory.
/// @return the exit code after an error, which was printed
/// @throws std::runtime_error
[[nodiscard]] result<source_facts, int> read_sources(
    const load_sources& from,
    const std::string& tenant,
    const std::filesystem::path& scratch,
    maintenance::tenant_copy& into
);

} // namespace conclave
