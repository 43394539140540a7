/// Runs the commands of `conclaved`.
#pragma once

#include "client/shell/shell.hpp"

namespace conclave::shell::commands {

/// Runs `conclaved NAME WORD...` and ends as it does.
outcome<> run_server_program(shell& in, std::string name, const std::vector<std::string>& words);

/// Adds the options by which it reaches the admin endpoint, unless the words have them.
/// @param names_all  also the endpoints of the other servers
[[nodiscard]] outcome<>
add_admin_options(shell& in, std::vector<std::string>& words, bool names_all = false);

} // namespace conclave::shell::commands
