#include "client/shell/manual.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace conclave::shell {

namespace {

constexpr std::size_t line_width = 96;

/// Text in lines of at most `line_width` columns, each after `indent` spaces; the first line begins
/// where the caller stands.
std::string wrapped(std::string_view text, std::size_t indent) {
    std::string lines;
    std::size_t column = indent;
    while (!text.empty()) {
        const std::size_t end = std::min(text.find(' '), text.size());
        const std::string_view word = text.substr(0, end);
        text.remove_prefix(std::min(end + 1, text.size()));
        const bool is_first = column == indent;
        if (!is_first && column + 1 + width_of(word) > line_width) {
            lines += '\n' + std::string(indent, ' ');
            column = indent;
        } else if (!is_first) {
            lines += ' ';
            ++column;
        }
        lines += word;
        column += width_of(word);
    }
    return lines;
}

std::string two_columns(
    const std::vector<std::pair<std::string, std::string>>& rows, std::size_t left_width_max
) {
    std::size_t width = 0;
    for (const auto& [left, right] : rows) {
        width = std::max(width, left.size() <= left_width_max ? left.size() : 0);
    }
    const std::size_t indent = width + 4;
    std::string text;
    for (const auto& [left, right] : rows) {
        text += "  " + padded(left, width);
        text += left.size() > width ? '\n' + std::string(indent, ' ') : std::string{"  "};
        text += wrapped(right, indent) + '\n';
    }
    return text;
}

} // namespace

const manual_page* find_page(std::string_view name) {
    for (const manual_section& section : manual()) {
        for (const manual_page& page : section.pages) {
            if (page.what.name == name) {
                return &page;
            }
        }
    }
    return nullptr;
}

std::string usage_line(const manual_page& of) {
    return of.usage.empty() ? std::string{of.what.name}
                            : fmt::format("{} {}", of.what.name, of.usage);
}

std::string command_list(const style& with) {
    std::size_t width = 0;
    for (const manual_section& section : manual()) {
        for (const manual_page& page : section.pages) {
            width = std::max(width, page.what.name.size());
        }
    }
    std::string text;
    for (const manual_section& section : manual()) {
        text += (text.empty() ? "" : "\n") + with.paint(section.title, emphasis::strong) + '\n';
        for (const manual_page& page : section.pages) {
            text += fmt::format("  {:<{}}  {}\n", page.what.name, width, page.summary);
        }
    }
    return text;
}

std::string option_list(const std::vector<std::pair<std::string, std::string>>& options) {
    constexpr std::size_t left_width_max = 28;
    return two_columns(options, left_width_max);
}

std::string page_text(const manual_page& of, const style& with) {
    const auto heading = [&](std::string_view title) {
        return '\n' + with.paint(title, emphasis::strong) + '\n';
    };
    std::string text = with.paint("Usage:", emphasis::strong) + " conclave " + usage_line(of);
    std::string sentence{of.summary};
    sentence.front() =
        static_cast<char>(std::toupper(static_cast<unsigned char>(sentence.front())));
    text += "\n\n" + sentence + ".\n";
    if (!of.details.empty()) {
        text += '\n' + wrapped(of.details, 0) + '\n';
    }
    for (const auto& [title, list] :
         {std::pair{"Actions:", &of.actions}, {"Options:", &of.options}}) {
        std::vector<std::pair<std::string, std::string>> rows;
        for (const manual_option& each : *list) {
            rows.emplace_back(each.name, each.meaning);
        }
        text += rows.empty() ? "" : heading(title) + option_list(rows);
    }
    if (!of.examples.empty()) {
        text += heading("Examples:");
        for (const std::string_view each : of.examples) {
            text += fmt::format("  {}\n", each);
        }
    }
    return text;
}

} // namespace conclave::shell
