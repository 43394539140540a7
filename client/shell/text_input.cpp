#include "client/shell/text_input.hpp"

#include "client/shell/style.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace conclave::shell {

namespace {

constexpr std::size_t piece_size = std::size_t{64} << 10U;
constexpr std::size_t remembered_size = 1024;

/// The place after `text`, which begins at `from`.
text_place after(std::string_view text, text_place from) {
    from.line += static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
    const std::size_t last_break = text.rfind('\n');
    if (last_break != std::string_view::npos) {
        from.column = 1;
        text.remove_prefix(last_break + 1);
    }
    from.column += width_of(text);
    return from;
}

} // namespace

std::uint64_t text_input::offset() const {
    return text_offset_ + static_cast<std::uint64_t>(gptr() - eback());
}

std::size_t text_input::index_of(std::uint64_t offset) const {
    return std::min(
        static_cast<std::size_t>(std::max(offset, text_offset_) - text_offset_), text_.size()
    );
}

std::string_view text_input::before(std::uint64_t offset) const {
    return std::string_view{text_}.substr(0, index_of(offset));
}

std::string_view text_input::from(std::uint64_t offset) const {
    return std::string_view{text_}.substr(index_of(offset));
}

text_place text_input::place(std::uint64_t offset) {
    const std::size_t begin = index_of(place_offset_);
    const std::size_t end = std::max(index_of(offset), begin);
    place_ = after(std::string_view{text_}.substr(begin, end - begin), place_);
    place_offset_ = text_offset_ + end;
    return place_;
}

text_input::int_type text_input::underflow() {
    const std::size_t read_size = text_.size();
    const std::size_t forgotten = read_size - std::min(read_size, remembered_size);
    static_cast<void>(place(text_offset_ + forgotten));
    text_.erase(0, forgotten);
    text_offset_ += forgotten;
    const std::size_t next = text_.size();
    std::array<char, piece_size> piece{};
    while (text_.size() == next && !has_ended_) {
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
    setg(text_.data(), text_.data() + next, text_.data() + text_.size());
    return text_.size() == next ? traits_type::eof() : traits_type::to_int_type(text_[next]);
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
    std::string lines;
    for (std::size_t at = 0; at < text->size(); ++at) {
        if (text->compare(at, 2, "\r\n") != 0) {
            lines += (*text)[at] == '\r' ? '\n' : (*text)[at];
        }
    }
    return lines;
}

std::string_view without_spaces(std::string_view text) {
    constexpr std::string_view no_break_space = "\u00a0";
    text = text::trim(text);
    while (text.starts_with(no_break_space)) {
        text = text::trim(text.substr(no_break_space.size()));
    }
    while (text.ends_with(no_break_space)) {
        text = text::trim(text.substr(0, text.size() - no_break_space.size()));
    }
    return text;
}

std::string first_line(const std::string& text) {
    return text.substr(0, text.find('\n'));
}

} // namespace conclave::shell
