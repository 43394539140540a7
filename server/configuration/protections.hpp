/// Refuses security settings that would have no effect because another setting is missing.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/configuration/diagnostic.hpp"

namespace conclave::configuration {

/// Reports an error for each such setting in `given`. `values` must be resolved.
void check_protections(const settings& values, const origins& given, report& out);

} // namespace conclave::configuration
