/// Reads from /proc where the old server listens, and who is connected to it.
#pragma once

#include "common/network/socket_table.hpp"
#include "server/system/sockets/sockets.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <sys/types.h>
#include <vector>

namespace conclave::preflight {

struct open_listener {
    endpoint address;
    std::uint64_t inode = 0;
    int number = -1; ///< of the descriptor in its process
};

/// Returns nothing if this user may not see the descriptors of the process.
[[nodiscard]] std::optional<std::vector<open_listener>> listeners_of(pid_t process);

/// Returns a copy of a descriptor of another process. The result is not open unless this process
/// may trace that one (ptrace(2)).
[[nodiscard]] fence::descriptor copy_descriptor(pid_t process, int number);

/// Returns true if a socket that is bound to `host` accepts connections to the address `reached`.
/// Resolves names.
[[nodiscard]] bool accepts(const std::string& host, const std::string& reached);

} // namespace conclave::preflight
