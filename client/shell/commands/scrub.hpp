/// The result of a scrub, from the object `scrub` in a server's /v1/status.
#pragma once

#include "client/shell/shell.hpp"
#include "client/shell/stat_json.hpp"

#include <optional>
#include <string>

namespace conclave::shell::commands {

/// @param before  the object before the request
/// @param pass_count  of the answer to the request
/// @return nothing while the pass runs; else a sentence, which is a failure unless the pass has
///         checked all data and found no damage
[[nodiscard]] std::optional<outcome<std::string>> scrub_result(
    std::string_view server, const json& before, const json& now, std::uint64_t pass_count
);

} // namespace conclave::shell::commands
