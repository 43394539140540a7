#include "conclave/properties.hpp"

#include <boost/locale/utf.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "conclave/text.hpp"
#include "conclave/text_encoding.hpp"

namespace conclave {

namespace {

constexpr std::string_view blanks = " \t\f";

bytes_view without_leading_blanks(bytes_view text) {
    return text.substr(std::min(text.find_first_not_of(blanks), text.size()));
}

std::string trimmed(const std::string& text) {
    // Java's String.trim: everything up to and including the space.
    const auto is_kept = [](char octet) {
        return static_cast<unsigned char>(octet) > 0x20;
    };
    const auto first = std::find_if(text.begin(), text.end(), is_kept);
    const auto last = std::find_if(text.rbegin(), std::make_reverse_iterator(first), is_kept);
    return {first, last.base()};
}

/// Cuts a text into lines at \n, \r and \r\n, and counts them.
class line_cursor {
public:
    explicit line_cursor(bytes_view text) : rest_(text) {}

    [[nodiscard]] bool at_end() const { return rest_.empty(); }

    /// Number of the line that `next` returned last.
    [[nodiscard]] std::uint32_t line() const { return line_; }

    bytes_view next() {
        const std::size_t size = std::min(rest_.find_first_of("\r\n"), rest_.size());
        const bytes_view text = rest_.substr(0, size);
        rest_.remove_prefix(size);
        rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : std::min<std::size_t>(rest_.size(), 1));
        ++line_;
        return text;
    }

private:
    bytes_view rest_;
    std::uint32_t line_ = 0;
};

bool continues(bytes_view line) {
    const std::size_t last = line.find_last_not_of('\\');
    const std::size_t count = last == bytes_view::npos ? line.size() : line.size() - last - 1;
    return count % 2 == 1;
}

/// The line at the cursor together with those that continue it; nothing for a comment or an empty
/// line.
std::optional<bytes> next_logical_line(line_cursor& cursor) {
    bytes_view part = without_leading_blanks(cursor.next());
    if (part.empty() || part.front() == '#' || part.front() == '!') {
        return std::nullopt;
    }
    bytes line;
    while (continues(part)) {
        line += part.substr(0, part.size() - 1);
        part = cursor.at_end() ? bytes_view{} : without_leading_blanks(cursor.next());
    }
    line += part;
    return line;
}

/// The four hexadecimal digits at the front of `text`, removed from it.
std::optional<std::uint32_t> take_code_unit(bytes_view& text) {
    const bytes_view digits = text.substr(0, 4);
    const auto code = text::to_number<std::uint32_t>(digits, 16);
    text.remove_prefix(digits.size());
    return digits.size() == 4 ? code : std::nullopt;
}

/// What stands behind `\u`: a code point, of one escape or of a pair of surrogates.
std::optional<std::uint32_t> take_code_point(bytes_view& text) {
    const auto first = take_code_unit(text);
    if (!first || *first < 0xd800 || *first > 0xdfff) {
        return first;
    }
    if (*first > 0xdbff || !text.starts_with("\\u")) {
        return std::nullopt;
    }
    text.remove_prefix(2);
    const auto second = take_code_unit(text);
    if (!second || *second < 0xdc00 || *second > 0xdfff) {
        return std::nullopt;
    }
    return 0x10000 + ((*first - 0xd800) << 10) + (*second - 0xdc00);
}

std::optional<std::string> unescape(bytes_view text) {
    std::string out;
    while (!text.empty()) {
        const char octet = text.front();
        text.remove_prefix(1);
        if (octet != '\\' || text.empty()) {
            out += octet;
            continue;
        }
        const char escaped = text.front();
        text.remove_prefix(1);
        if (escaped == 'u') {
            const auto code = take_code_point(text);
            if (!code) {
                return std::nullopt;
            }
            boost::locale::utf::utf_traits<char>::encode(*code, std::back_inserter(out));
            continue;
        }
        constexpr std::string_view letters = "tnrf";
        constexpr std::string_view meanings = "\t\n\r\f";
        const std::size_t index = letters.find(escaped);
        out += index == std::string_view::npos ? escaped : meanings[index];
    }
    return out;
}

/// Where the key ends: at the first `=`, `:` or blank that no backslash protects.
std::size_t key_size(bytes_view line) {
    for (std::size_t index = 0; index < line.size(); ++index) {
        const char octet = line[index];
        if (octet == '\\') {
            ++index;
        } else if (octet == '=' || octet == ':' || blanks.find(octet) != std::string_view::npos) {
            return index;
        }
    }
    return line.size();
}

bytes_view raw_value(bytes_view behind_key) {
    behind_key = without_leading_blanks(behind_key);
    if (!behind_key.empty() && (behind_key.front() == '=' || behind_key.front() == ':')) {
        behind_key.remove_prefix(1);
    }
    return behind_key;
}

bool has_control_character(const std::string& text) {
    return std::any_of(text.begin(), text.end(), [](char octet) {
        const auto value = static_cast<unsigned char>(octet);
        return value == 0x7f || (value < 0x20 && octet != '\t');
    });
}

void read_entry(bytes_view line, std::uint32_t first, std::uint32_t count, properties_file& into) {
    const std::size_t size = key_size(line);
    const auto complain = [&](std::string_view problem, bool is_error = true) {
        into.problems.push_back(
            {first, fmt::format("{}: {}", text::printable(line.substr(0, size)), problem), is_error}
        );
    };
    auto key = unescape(line.substr(0, size));
    auto value = unescape(raw_value(line.substr(size)));
    if (!key || !value) {
        return complain("\\u must be followed by four hexadecimal digits (a character above U+FFFF "
                        "takes two such escapes); write \\\\ for a backslash");
    }
    *value = trimmed(*value);
    if (has_control_character(*key)) { // such as the character that ended files under DOS
        return complain("this line is ignored, because its key contains control characters", false);
    }
    if (has_control_character(*value)) {
        return complain("control characters are not allowed in a value; write \\\\ for a backslash"
        );
    }
    into.entries.push_back({std::move(*key), std::move(*value), first, count});
}

properties_file refuse(std::string problem) {
    return {{}, {{0, std::move(problem)}}};
}

} // namespace

properties_file parse_properties(bytes_view content) {
    if (content.size() > properties_size_bytes_max) {
        return refuse(
            fmt::format("the file is larger than {} bytes, the limit", properties_size_bytes_max)
        );
    }
    const auto text = text::to_utf8(content);
    if (!text) {
        return refuse(fmt::format("the file {}", to_string(text.error())));
    }
    // A crash may leave zeros at the end of a text.
    if (text->find('\0') < text->find_last_not_of('\0') + 1) {
        return refuse("the file is not a text file, because it contains NUL bytes; unpack it if it "
                      "is compressed, or save the file as UTF-8");
    }
    properties_file read;
    line_cursor cursor(*text);
    while (!cursor.at_end()) {
        const std::uint32_t first_line = cursor.line() + 1;
        const auto line = next_logical_line(cursor);
        if (line && read.entries.size() == properties_count_max) {
            read.problems.push_back(
                {first_line,
                 fmt::format(
                     "the file has more than {} entries, which is the limit", properties_count_max
                 )}
            );
            break;
        }
        if (line) {
            read_entry(*line, first_line, cursor.line() + 1 - first_line, read);
        }
    }
    return read;
}

} // namespace conclave
