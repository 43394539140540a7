/// What /readyz needs to know of the configuration.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace conclave::admin {

struct health_settings {
    /// Sentences about what the configuration asks for and does not get.
    std::vector<std::string> configuration_warnings{};
    std::uint32_t connection_count_max = 0;             ///< of clients; 0: no limit
    std::uint32_t connection_count_max_per_address = 0; ///< 0: no limit
    /// Returns sentences about renewed TLS files that cannot be used. May be null.
    std::function<std::vector<std::string>()> renewal_warnings{};
};

} // namespace conclave::admin
