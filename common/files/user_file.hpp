/// Writes the result of a command to a file that the user has named.
#pragma once

#include <conclave/function_ref.hpp>

#include <filesystem>
#include <iosfwd>
#include <system_error>

namespace conclave::files {

/// An earlier file is replaced only once the new one is complete, and only its owner can read the
/// new one. A symbolic link stays, and a pipe or a device is written directly.
/// @param write  returns false to give up, which is not an error of this function
[[nodiscard]] std::error_code
write_user_file(const std::filesystem::path& name, function_ref<bool(std::ostream&)> write);

} // namespace conclave::files
