#include "server/configuration/shell_habits.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace conclave::configuration {

namespace {

/// Those of word processors, too: they come with text that is copied from a page.
constexpr std::array<std::string_view, 6> quotes{
    "\"", "'", "\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x98", "\xe2\x80\x99"};

/// A quote inside, as in `/srv/bob's` or `CN="Example, Inc."`, is meant as itself.
bool is_quoted(std::string_view value) {
    return std::ranges::any_of(quotes, [value](std::string_view quote) {
        const bool is_opened = value.starts_with(quote);
        const bool is_only_closed =
            value.ends_with(quote) && value.find(quote) == value.size() - quote.size();
        return is_opened || is_only_closed;
    });
}

bool begins_name(char octet) {
    return std::isalpha(static_cast<unsigned char>(octet)) != 0 || octet == '_';
}

bool is_in_name(char octet) {
    return begins_name(octet) || std::isdigit(static_cast<unsigned char>(octet)) != 0;
}

/// `text` without the name at its front.
std::string_view behind_name(std::string_view text) {
    const auto end = std::ranges::find_if_not(text, is_in_name);
    return text.substr(static_cast<std::size_t>(end - text.begin()));
}

/// $NAME, ${NAME}, $(command), %NAME% or `command`; `at` is its first octet.
bool is_variable(std::string_view at) {
    if (at.size() < 2) {
        return false;
    }
    const std::string_view rest = at.substr(1);
    switch (at.front()) {
    case '$':
        return begins_name(rest.front()) ||
               (rest.front() == '{' && rest.find('}') != std::string_view::npos) ||
               (rest.front() == '(' && rest.find(')') != std::string_view::npos);
    case '%':
        return begins_name(rest.front()) && behind_name(rest).starts_with('%');
    case '`':
        return rest.find('`') != std::string_view::npos;
    default:
        return false;
    }
}

bool has_variable(std::string_view value) {
    for (std::size_t index = 0; index < value.size(); ++index) {
        if (is_variable(value.substr(index))) {
            return true;
        }
    }
    return false;
}

/// ${NAME} or $NAME, and nothing else.
bool is_one_variable(std::string_view value) {
    if (!is_variable(value) || value.front() != '$') {
        return false;
    }
    value.remove_prefix(1);
    return value.front() == '{' ? value.find('}') == value.size() - 1 : behind_name(value).empty();
}

bool has_comment(std::string_view value) {
    for (std::size_t at = value.find('#'); at != std::string_view::npos;
         at = value.find('#', at + 1)) {
        if (at > 0 && (value[at - 1] == ' ' || value[at - 1] == '\t')) {
            return true;
        }
    }
    return false;
}

} // namespace

std::vector<std::string_view> shell_habits(std::string_view value, bool secret) {
    std::vector<std::string_view> found;
    if (is_quoted(value)) {
        found.emplace_back("quotes are part of the value; write it without them");
    }
    if (secret ? is_one_variable(value) : has_variable(value)) {
        found.emplace_back("variables are not expanded; write the value itself");
    }
    if (has_comment(value)) {
        found.emplace_back(
            "a comment needs a line of its own; after a value, # is part of the value"
        );
    }
    constexpr std::string_view no_break_space = "\u00a0";
    if (value.starts_with(no_break_space) || value.ends_with(no_break_space)) {
        found.emplace_back("a no-break space (U+00A0) is part of the value; delete it");
    }
    return found;
}

std::string shell_hint(std::string_view value) {
    std::string hint;
    for (const std::string_view each : shell_habits(value, false)) {
        hint += "; ";
        hint += each;
    }
    return hint;
}

} // namespace conclave::configuration
