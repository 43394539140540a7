/// Reads the files of ZooKeeper or etcd into a data directory, for `import` and `load`.
#pragma once

#include "server/tools/maintenance/data_place.hpp"

#include <string>

namespace conclave {

struct import_order {
    std::string source;
    std::string source_log; ///< empty: the usual place
    maintenance::data_place into;
    bool is_snapshot_only = false;
};

/// Prints its report or its error. @return the exit code
[[nodiscard]] int import_source(const import_order& order);

} // namespace conclave
