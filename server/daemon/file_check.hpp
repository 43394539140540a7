/// Whether the files that a configuration names can be used, for `conclaved --check`.
#pragma once

#include "server/configuration/load.hpp"

#include <string>
#include <vector>

namespace conclave {

/// Reads keys, certificates, passwords and the token as a start would, and checks that directories
/// and audit file can be written. Returns the sentences with which a start would end; nothing if
/// all can be used. It logs the warnings of a start, and changes nothing.
[[nodiscard]] std::vector<std::string> problems_in_files(const configuration::loaded& read);

} // namespace conclave
