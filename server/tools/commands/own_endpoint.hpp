/// Finds the admin endpoint of a server on this machine from its configuration.
#pragma once

#include "server/configuration/configuration.hpp"

#include <string>
#include <vector>

namespace conclave {

/// Returns the URLs to try, in this order: at least one.
[[nodiscard]] std::vector<std::string> own_admin_urls(const configuration::settings& of);

} // namespace conclave
