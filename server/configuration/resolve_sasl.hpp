/// Checks the SASL keys together.
#pragma once

#include "server/configuration/draft.hpp"

namespace conclave::configuration {

void settle_sasl(draft& from, report& out);

/// Returns true if an `authProvider.*` line names ZooKeeper's class for the scheme sasl.
[[nodiscard]] bool has_sasl_provider(const sasl_options& options);

} // namespace conclave::configuration
