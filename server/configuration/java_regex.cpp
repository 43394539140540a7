#include "server/configuration/java_regex.hpp"

#include <fmt/format.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <array>
#include <cctype>
#include <pcre2.h>
#include <stdexcept>

namespace conclave::configuration {

namespace {

PCRE2_SPTR units_of(std::string_view text) {
    return reinterpret_cast<PCRE2_SPTR>(text.empty() ? "" : text.data());
}

[[noreturn]] void reject_syntax(std::string_view what) {
    throw std::runtime_error{fmt::format("{} is not supported", what)};
}

/// The size of the element that `rest` begins with. @throws if PCRE2 reads it unlike Java
std::size_t checked_size(std::string_view rest, bool is_in_class) {
    constexpr std::string_view same_escapes = "bBdDsSwW123456789";
    constexpr std::string_view digits = "0123456789";
    if (rest.starts_with("\\Q")) {
        return std::min(rest.find("\\E"), rest.size() - 2) + 2;
    }
    if (rest.front() == '\\' && rest.size() > 1) {
        const bool is_foreign = std::isalnum(static_cast<unsigned char>(rest[1])) != 0 &&
                                same_escapes.find(rest[1]) == std::string_view::npos;
        if (is_foreign || (rest.size() > 2 && rest.find_first_not_of(digits, 1) > 2)) {
            reject_syntax(rest.substr(0, is_foreign ? 2 : 3));
        }
        return 2;
    }
    if (is_in_class) {
        if (rest.starts_with("&&") || rest.front() == '[') {
            reject_syntax("[ or && in a character class, as in [a[b]] or [[:alpha:]],");
        }
    } else if (rest.starts_with("[]") || rest.starts_with("[^]")) {
        reject_syntax("] without a backslash at the beginning of a character class");
    } else if (rest.starts_with("(?") && rest.find_first_of(":=!<>") != 2) {
        reject_syntax("an inline flag");
    } else if (rest.front() == '{' && rest.find_first_of(digits) != 1) {
        reject_syntax("{ without a count or a backslash");
    }
    return 1;
}

/// PCRE2 takes [.a.] for POSIX syntax and [\w-.] for a range, unless the sign has a backslash.
std::string for_pcre2(std::string_view rest) {
    std::string pattern;
    std::string_view before;
    for (bool is_in_class = false; !rest.empty(); rest.remove_prefix(before.size())) {
        const std::string_view next = rest.substr(0, checked_size(rest, is_in_class));
        const bool follows_set = before.size() == 2 && before.find_first_of("dDsSwW") == 1;
        if (is_in_class && (next.find_first_of(".:=") == 0 || (next == "-" && follows_set))) {
            pattern += '\\';
        }
        is_in_class = is_in_class ? next != "]" : next == "[";
        pattern += before = next;
    }
    return pattern;
}

/// Takes the number after a `$`: as many digits as still name a group.
std::size_t take_group(std::string_view& rest, std::size_t group_count) {
    constexpr std::size_t base = 10;
    std::optional<std::size_t> group;
    while (!rest.empty() && rest.front() >= '0' && rest.front() <= '9') {
        const std::size_t longer =
            group.value_or(0) * base + static_cast<std::size_t>(rest.front() - '0');
        if (longer > group_count) {
            break;
        }
        group = longer;
        rest.remove_prefix(1);
    }
    if (!group) {
        throw std::runtime_error{
            R"(in a replacement, the number of a group must follow $; write \$ for a dollar sign)"};
    }
    return *group;
}

} // namespace

java_regex::java_regex(std::string_view written) {
    const std::string pattern = for_pcre2(written);
    int error = 0;
    std::size_t offset = 0;
    constexpr std::uint32_t options = PCRE2_UTF | PCRE2_MATCH_INVALID_UTF;
    compiled_.reset(
        pcre2_compile(units_of(pattern), pattern.size(), options, &error, &offset, nullptr),
        pcre2_code_free
    );
    if (compiled_ == nullptr) {
        std::array<PCRE2_UCHAR, 256> message{};
        pcre2_get_error_message(error, message.data(), message.size());
        throw std::runtime_error{reinterpret_cast<const char*>(message.data())};
    }
}

bool java_regex::matches(std::string_view text) const {
    const auto found = search(text, 0, PCRE2_ANCHORED | PCRE2_ENDANCHORED);
    return !found.empty() && found.front().size() == text.size(); // invalid UTF-8 is an end too
}

std::vector<std::string_view>
java_regex::search(std::string_view text, std::size_t offset, std::uint32_t options) const {
    const std::unique_ptr<pcre2_match_data, void (*)(pcre2_match_data*)> match{
        pcre2_match_data_create_from_pattern(compiled_.get(), nullptr), pcre2_match_data_free};
    const int count = pcre2_match(
        compiled_.get(), units_of(text), text.size(), offset, options, match.get(), nullptr
    );
    if (count < PCRE2_ERROR_NOMATCH) {
        throw std::runtime_error{"a regular expression takes too many steps; simplify it"};
    }
    std::vector<std::string_view> groups;
    for (std::size_t index = 0; count > 0 && index <= group_count(); ++index) {
        const std::size_t* const span = pcre2_get_ovector_pointer(match.get()) + 2 * index;
        groups.push_back(span[0] == PCRE2_UNSET ? "" : text.substr(span[0], span[1] - span[0]));
    }
    return groups;
}

std::size_t java_regex::group_count() const {
    std::uint32_t count = 0;
    pcre2_pattern_info(compiled_.get(), PCRE2_INFO_CAPTURECOUNT, &count);
    return count;
}

java_substitution::java_substitution(std::string_view from, std::string_view to, bool replaces_all)
    : from_(from), replaces_all_(replaces_all) {
    for (std::string_view rest = to; !rest.empty();) {
        const char first = rest.front();
        rest.remove_prefix(1);
        if (first == '$') {
            to_.push_back({.group = take_group(rest, from_.group_count())});
        } else if (first != '\\') {
            to_.push_back({first});
        } else if (rest.empty()) {
            throw std::runtime_error{"a replacement must not end with a backslash"};
        } else {
            to_.push_back({rest.front()});
            rest.remove_prefix(1);
        }
    }
}

/// After an empty match, Java searches from the next character; pcre2_substitute would try the same
/// place again.
std::string java_substitution::apply(std::string_view text) const {
    std::string output;
    std::size_t copied = 0;
    for (std::size_t next = 0; next <= text.size();) {
        const std::vector<std::string_view> found = from_.search(text, next);
        if (found.empty()) {
            break;
        }
        const auto begin = static_cast<std::size_t>(found.front().data() - text.data());
        output += text.substr(copied, begin - copied);
        for (const piece& each : to_) {
            output += each.group ? found[*each.group] : std::string_view{&each.literal, 1};
        }
        copied = begin + found.front().size();
        // A search that begins within a character continues at the next one.
        next = !replaces_all_ ? text.size() + 1 : copied + (found.front().empty() ? 1 : 0);
    }
    return output.append(text.substr(copied));
}

} // namespace conclave::configuration
