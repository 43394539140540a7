/// The program `conclaved`, which runs either a command or the server.
#pragma once

namespace conclave {

/// Takes the arguments of `main`, and returns its exit code.
[[nodiscard]] int run_conclaved(int count, char** values);

} // namespace conclave
