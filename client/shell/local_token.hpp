/// Finds the token that a server on this machine has created for its operators.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conclave::shell {

/// Returns the token in the file that a refusal names, if it may go to 127.0.0.1:`port`. Any local
/// user can open a port and name a file, so the port must belong to the owner of the file.
[[nodiscard]] std::optional<std::string> local_token(std::string_view response, std::uint16_t port);

} // namespace conclave::shell
