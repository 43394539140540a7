/// A member whose data cannot be used leaves it alone until another server can replace it.
#pragma once

#include "server/configuration/configuration.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace conclave {

/// The names and sizes of the segments of the log.
using log_listing = std::map<std::string, std::uintmax_t>;

/// Leaves out what cannot be listed.
[[nodiscard]] log_listing list_log(const configuration::settings& configured);

enum class wait_ending : std::uint8_t {
    leader_found, ///< the other servers have a leader, and a quorum without this one
    log_changed,  ///< for example, its volume was mounted
    stopped,      ///< by SIGTERM or SIGINT
};

/// Blocks with the data directory locked, and without any open port.
/// @param problem  why the data cannot be used
/// @param examined the log as it was before that was found
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] wait_ending await_replacement(
    const configuration::settings& configured,
    const std::string& problem,
    const log_listing& examined
);

} // namespace conclave
