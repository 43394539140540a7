#include "client/shell/text_input.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace conclave::shell {

namespace {

constexpr std::size_t piece_size = std::size_t{64} << 10U;

} // namespace

std::size_t text_input::line() const {
    return first_line_ + static_cast<std::size_t>(std::count(eback(), gptr(), '\n'));
}

text_input::int_type text_input::underflow() {
    first_line_ = line();
    text_.clear();
    std::array<char, piece_size> piece{};
    while (text_.empty() && !has_ended_) {
        from_.read(piece.data(), piece.size());
        const auto size = static_cast<std::size_t>(from_.gcount());
        has_ended_ = size == 0;
        const auto converted =
            has_ended_ ? converter_.finish(text_) : converter_.convert({piece.data(), size}, text_);
        if (!converted) {
            damage_ = converted.error();
            has_ended_ = true;
        }
    }
    setg(text_.data(), text_.data(), text_.data() + text_.size());
    return text_.empty() ? traits_type::eof() : traits_type::to_int_type(text_.front());
}

outcome<std::string> read_text_file(const std::string& name) {
    constexpr std::size_t size_max = std::size_t{16} << 20U;
    std::ifstream file{name, std::ios::binary};
    std::string content;
    std::array<char, piece_size> piece{};
    while (file && content.size() <= size_max) {
        file.read(piece.data(), piece.size());
        content.append(piece.data(), static_cast<std::size_t>(file.gcount()));
    }
    if (!file.eof() && content.size() <= size_max) {
        return failed_because(fmt::format("{} cannot be read: {}", name, std::strerror(errno)));
    }
    if (content.size() > size_max) {
        return failed_because(fmt::format("{} is larger than {} MiB", name, size_max >> 20U));
    }
    const auto text = text::to_utf8(content);
    if (!text) {
        return failed_because(fmt::format("{} {}", name, to_string(text.error())));
    }
    return boost::replace_all_copy(boost::replace_all_copy(*text, "\r\n", "\n"), "\r", "\n");
}

outcome<std::string> read_settings_file(const std::string& name) {
    const auto text = read_text_file(name);
    return text ? boost::replace_all_copy(*text, "\u00a0", " ") : text;
}

std::string first_line(const std::string& text) {
    return text.substr(0, text.find('\n'));
}

} // namespace conclave::shell
