/// Asks the user before a command destroys data.
#pragma once

#include "client/shell/shell.hpp"

namespace conclave::shell {

/// Reads a line from the terminal, which must be `word`. Without a terminal, it fails and advises
/// the option --yes. `consequence`: "this removes all keys"
[[nodiscard]] outcome<> confirm(shell& in, std::string_view consequence, std::string_view word);

} // namespace conclave::shell
