/// The advice for a data directory on a file system that is mounted for reading only.
#pragma once

#include <string>

namespace conclave::txnlog {

/// A sentence for the operator. To a service of systemd, all but a few directories look like that.
[[nodiscard]] std::string explain_read_only(const std::string& path);

} // namespace conclave::txnlog
