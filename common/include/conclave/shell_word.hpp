/// Quotes a path for a command that a message suggests.
#pragma once

#include <string>
#include <string_view>

namespace conclave {

/// Returns `text` so that a POSIX shell reads it as one literal word; unchanged if it is one.
[[nodiscard]] std::string shell_word(std::string_view text);

} // namespace conclave
