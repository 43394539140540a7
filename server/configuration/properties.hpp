/// Reads zoo.cfg and its relatives as properties files.
#pragma once

#include "server/configuration/diagnostic.hpp"

#include <conclave/properties.hpp>

namespace conclave::configuration {

/// Returns the entries of `content`, and reports its problems as those of `file`.
[[nodiscard]] inline std::vector<property>
read_properties(bytes_view content, const std::string& file, report& problems) {
    properties_file read = parse_properties(content);
    for (const property_problem& each : read.problems) {
        each.is_error ? problems.error({file, each.line}, each.text)
                      : problems.warn({file, each.line}, each.text);
    }
    return std::move(read.entries);
}

} // namespace conclave::configuration
