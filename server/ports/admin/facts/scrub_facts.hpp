/// The state of a server's search for damage on its disk.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace conclave::admin {

struct scrub_pass {
    std::int64_t ended_ms = 0; ///< since 1970
    std::chrono::milliseconds took{};
    std::uint64_t size = 0; ///< bytes of the checkpoint
    std::string damage;     ///< a sentence; empty if it has found none
    /// False if it has ended at damage, or the checkpoint had no checksums.
    bool is_complete = false;
};

/// The passes are those since the server has opened its data, which it does again for a repair.
/// The damage is that since the start of the process, whatever has found it.
struct scrub_facts {
    std::chrono::milliseconds interval{}; ///< 0: only on request
    std::int64_t started_ms = 0;          ///< when the counts began, since 1970
    bool has_checksums = true;            ///< false while the checkpoint is getting them
    bool is_running = false;
    std::uint64_t pass_count = 0; ///< of those that have ended
    std::optional<scrub_pass> last_pass{};
    std::optional<scrub_pass> last_complete_pass{};
    std::uint64_t damage_count = 0;
    std::string last_damage{};
};

} // namespace conclave::admin
