#include "server/disk/log/read_only_files.hpp"

#include <fmt/format.h>

#include <cstdlib>

namespace conclave::txnlog {

std::string explain_read_only(const std::string& path) {
    // systemd gives this to whatever it starts.
    const bool is_service = std::getenv("INVOCATION_ID") != nullptr;
    return fmt::format(
        "{} cannot be written to: Read-only file system. {}",
        path,
        is_service ? "If only the systemd unit restricts it, run \"systemctl edit conclave\" and "
                     "add ReadWritePaths= with this path below [Service]"
                   : "Mount it read-write, or configure another directory"
    );
}

} // namespace conclave::txnlog
