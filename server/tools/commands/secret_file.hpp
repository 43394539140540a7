/// Reads a password or token from a file, because arguments are visible to other users.
#pragma once

#include <conclave/result.hpp>

#include <string>

namespace conclave {

/// @return the first line, without a byte order mark and the line end; or an error message
[[nodiscard]] result<std::string, std::string> read_secret(const std::string& file);

} // namespace conclave
