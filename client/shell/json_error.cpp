#include "client/shell/json_error.hpp"

#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell {

namespace {

using namespace std::string_view_literals;

constexpr std::string_view json_white_space = " \t\r\n";

/// The text around the place where the parser has stopped.
struct surroundings {
    std::string_view before; ///< without the white space at its end
    std::string_view rest;   ///< from the wrong character or word on
    std::string_view message;

    [[nodiscard]] bool says(std::string_view words) const {
        return message.find(words) != std::string_view::npos;
    }

    [[nodiscard]] bool begins_with_one_of(std::initializer_list<std::string_view> texts) const {
        return std::any_of(texts.begin(), texts.end(), [this](std::string_view text) {
            return rest.starts_with(text);
        });
    }
};

/// The character, word or text that comes first.
std::string_view first_word(std::string_view rest) {
    if (rest.starts_with('"')) {
        return rest.substr(0, std::min(rest.find('"', 1), rest.size() - 1) + 1);
    }
    std::size_t end = 1;
    while (end < rest.size() && (static_cast<unsigned char>(rest[end]) & 0xc0U) == 0x80U) {
        ++end;
    }
    const std::size_t word_end = rest.find_first_of(" \t\r\n,:;=[]{}\"'");
    return rest.substr(0, std::max(end, std::min(word_end, rest.size())));
}

bool is_cut_off(const surroundings& at) {
    return at.rest.empty() || at.says("unexpected end of input");
}

std::string cause_of(const surroundings& at) {
    const std::string_view wrong = first_word(at.rest);
    if (at.rest.starts_with('\0') && at.before.size() <= 1) {
        return "the file is UTF-16 without a byte-order mark: save it as UTF-8";
    }
    if (is_cut_off(at)) {
        return at.before.empty() ? "the file is empty"
                                 : "the file ends too early and was cut off: create it again";
    }
    if (at.says("ill-formed UTF-8") || !utf8::is_valid(wrong)) {
        return "the file is not UTF-8: save it as UTF-8";
    }
    if (at.rest.starts_with("`")) {
        return "there is a code fence around the JSON: delete the lines with ```";
    }
    if (at.begins_with_one_of({"/", "#"})) {
        return "there is a comment, which JSON does not have: delete it";
    }
    if (at.begins_with_one_of({"}", "]"}) && at.before.ends_with(',')) {
        return fmt::format("there is a comma before \"{}\": delete the comma", wrong);
    }
    if (at.begins_with_one_of({"'", "\u2018", "\u2019", "\u201c", "\u201d", "\u201e", "\u00ab"})) {
        return "strings need straight double quotes (\")";
    }
    if (at.begins_with_one_of({"\u00a0", "\u200b", "\ufeff"})) {
        return "there is an invisible character that is not a space: delete it";
    }
    if (at.says("control character")) {
        return "a string contains a line break or another control character: write it as \\n or "
               "\\u....";
    }
    if (at.says("expected end of input")) {
        return fmt::format(
            "there is more text after the end of the JSON document: delete everything from \"{}\" "
            "on",
            wrong
        );
    }
    if ((at.says("expected '}'") || at.says("expected ']'")) && !at.rest.starts_with(';')) {
        return fmt::format(
            "a comma is missing before {}: insert it", text::without_controls(wrong)
        );
    }
    const std::size_t detail = at.message.rfind(" - ");
    return fmt::format(
        "unexpected \"{}\": {}",
        text::without_controls(wrong),
        at.message.substr(detail == std::string_view::npos ? 0 : detail + 3)
    );
}

} // namespace

std::string explain(const json_parse_error& error, text_input& in, std::string_view file_name) {
    if (in.damage()) {
        return fmt::format("{} {}", file_name, to_string(*in.damage()));
    }
    const bool is_whole_token =
        error.message.find("unexpected string literal") != std::string_view::npos ||
        error.message.find("unexpected number literal") != std::string_view::npos;
    const std::size_t offset =
        error.read_size - std::min(error.read_size, is_whole_token ? error.token.size() : 1);
    const std::string_view before = in.before(offset);
    const text_place place = in.place(offset);
    return fmt::format(
        "{}, line {}, column {}: {}",
        file_name,
        place.line,
        place.column,
        cause_of(
            {before.substr(0, before.find_last_not_of(json_white_space) + 1),
             in.from(offset),
             error.message}
        )
    );
}

} // namespace conclave::shell
