#include "server/tools/zookeeper_scripts/java_text.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <array>
#include <ctime>
#include <stdexcept>
#include <string_view>

namespace conclave::zookeeper_scripts {

std::string java_time(std::int64_t time_ms, const char* layout) {
    const std::time_t seconds = time_ms / 1000 - (time_ms % 1000 < 0 ? 1 : 0);
    std::tm fields{};
    if (::localtime_r(&seconds, &fields) == nullptr) {
        return std::to_string(time_ms); // a year that does not fit
    }
    std::array<char, 64> text{};
    return {text.data(), std::strftime(text.data(), text.size(), layout, &fields)};
}

std::string padded_hex(std::int64_t number) {
    return fmt::format("0x{:014x}", static_cast<std::uint64_t>(number));
}

std::int64_t decode_long(const std::string& text) {
    std::string_view digits = text;
    const bool is_negative = digits.starts_with('-');
    if (is_negative || digits.starts_with('+')) {
        digits.remove_prefix(1);
    }
    int base = 10;
    if (digits.starts_with("0x") || digits.starts_with("0X")) {
        base = 16;
        digits.remove_prefix(2);
    } else if (digits.starts_with('#')) {
        base = 16;
        digits.remove_prefix(1);
    } else if (digits.starts_with('0') && digits.size() > 1) {
        base = 8;
        digits.remove_prefix(1);
    }
    const auto number =
        text::to_number<std::int64_t>((is_negative ? "-" : "") + std::string{digits}, base);
    if (!number || digits.starts_with('-')) {
        throw std::invalid_argument{fmt::format("For input string: \"{}\"", text)};
    }
    return *number;
}

} // namespace conclave::zookeeper_scripts
