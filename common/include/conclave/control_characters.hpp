/// Finds the characters that end a line or control a terminal.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace conclave::text {

struct control_character {
    char32_t code{};
    std::size_t size{}; ///< in bytes of UTF-8
};

/// Returns the character at the front of `text` if it is one of U+0000 to U+001F, U+007F to U+009F,
/// or the separators of lines and paragraphs, U+2028 and U+2029.
[[nodiscard]] std::optional<control_character> control_at_front(std::string_view text);

/// Returns `text` with each of these characters written as \uNNNN, as in JSON.
[[nodiscard]] std::string with_unicode_escapes(std::string_view text);

/// Returns `text` with each byte of these characters written as \xNN, except for those in `kept`.
[[nodiscard]] std::string with_byte_escapes(std::string_view text, std::string_view kept);

} // namespace conclave::text
