/// Says how much disk space a server needs besides its checkpoint.
#pragma once

#include "server/configuration/configuration.hpp"

#include <cstdint>

namespace conclave {

/// Returns the bytes that a new server allocates in dataLogDir before it can remove any file.
[[nodiscard]] std::uint64_t log_size_at_first_start(const configuration::settings& configured);

} // namespace conclave
