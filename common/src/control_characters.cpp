#include "conclave/control_characters.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <iterator>

namespace conclave::text {

std::optional<control_character> control_at_front(std::string_view text) {
    const auto byte = [text](std::size_t index) -> char32_t {
        return index < text.size() ? static_cast<unsigned char>(text[index]) : 0xffU;
    };
    const char32_t first = byte(0);
    if (first < 0x20 || first == 0x7f) {
        return control_character{first, 1};
    }
    if (first == 0xc2 && byte(1) >= 0x80 && byte(1) < 0xa0) {
        return control_character{byte(1), 2};
    }
    if (first == 0xe2 && byte(1) == 0x80 && (byte(2) == 0xa8 || byte(2) == 0xa9)) {
        return control_character{byte(2) == 0xa8 ? U'\u2028' : U'\u2029', 3};
    }
    return std::nullopt;
}

std::string with_unicode_escapes(std::string_view text) {
    std::string shown;
    shown.reserve(text.size());
    while (!text.empty()) {
        const std::optional<control_character> control = control_at_front(text);
        if (control) {
            fmt::format_to(std::back_inserter(shown), "\\u{:04x}", std::uint32_t{control->code});
        } else {
            shown += text.front();
        }
        text.remove_prefix(control ? control->size : 1);
    }
    return shown;
}

std::string with_byte_escapes(std::string_view text, std::string_view kept) {
    std::string shown;
    shown.reserve(text.size());
    while (!text.empty()) {
        const std::optional<control_character> control = control_at_front(text);
        const std::string_view front = text.substr(0, control ? control->size : 1);
        if (control && kept.find(front) == std::string_view::npos) {
            for (const char each : front) {
                const auto byte = static_cast<unsigned char>(each);
                fmt::format_to(std::back_inserter(shown), "\\x{:02x}", byte);
            }
        } else {
            shown += front;
        }
        text.remove_prefix(front.size());
    }
    return shown;
}

} // namespace conclave::text
