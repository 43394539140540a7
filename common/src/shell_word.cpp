#include "conclave/shell_word.hpp"

namespace conclave {

std::string shell_word(std::string_view text) {
    constexpr std::string_view plain =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-";
    if (!text.empty() && text.find_first_not_of(plain) == std::string_view::npos) {
        return std::string{text};
    }
    std::string word = "'";
    for (const char each : text) {
        word += each == '\'' ? std::string{"'\\''"} : std::string{each};
    }
    return word + '\'';
}

} // namespace conclave
