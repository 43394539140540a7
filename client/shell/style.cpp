#include "client/shell/style.hpp"

#include <fmt/format.h>

namespace conclave::shell {

namespace {

std::string_view sequence(emphasis how) {
    switch (how) {
    case emphasis::strong:
        return "\033[1m";
    case emphasis::faint:
        return "\033[2m";
    case emphasis::name:
        return "\033[34m";
    case emphasis::good:
        return "\033[32m";
    case emphasis::bad:
        return "\033[31m";
    case emphasis::notice:
        return "\033[33m";
    case emphasis::alarm:
        return "\033[1;31m";
    case emphasis::none:
        break;
    }
    return {};
}

} // namespace

std::string style::paint(std::string_view text, emphasis how) const {
    const std::string_view begin = is_coloured_ ? sequence(how) : std::string_view{};
    return begin.empty() ? std::string{text} : std::string{begin} + std::string{text} + "\033[0m";
}

std::size_t width_of(std::string_view text) {
    // fmt has no public function for the width, but it pads by it.
    const std::size_t wider = 2 * text.size();
    return wider - (fmt::formatted_size("{:<{}}", text, wider) - text.size());
}

std::string padded(std::string_view text, std::size_t width) {
    return fmt::format("{:<{}}", text, width);
}

} // namespace conclave::shell
