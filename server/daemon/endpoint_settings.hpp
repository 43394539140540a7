/// The settings of the admin endpoint, from those of the server.
#pragma once

#include "server/configuration/load.hpp"
#include "server/ports/admin/endpoint.hpp"

namespace conclave {

/// Reads the token file. The warnings of `read` are told by /readyz.
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] admin::endpoint_settings make_endpoint_settings(const configuration::loaded& read);

} // namespace conclave
