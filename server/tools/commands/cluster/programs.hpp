/// Runs the programs that an installation needs: systemctl, tar and ssh.
#pragma once

#include <string>
#include <vector>

namespace conclave::cluster {

/// Finds the program in PATH, shares the standard streams with it, and waits for it.
/// @return its exit code; 128 plus the signal if it was killed
/// @throws std::runtime_error if it cannot be started
[[nodiscard]] int run_program(std::vector<std::string> words);

/// @throws std::runtime_error unless it succeeds
void systemctl(std::vector<std::string> words);

} // namespace conclave::cluster
