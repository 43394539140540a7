#include "server/configuration/java_regex.hpp"

#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <bit>
#include <cctype>
#include <limits>
#include <stdexcept>
#include <utility>

namespace conclave::configuration {

namespace {

constexpr std::size_t pattern_size_max = 1024; // std::regex recurses over its pattern
/// Bounds the groups and counts of a pattern, with each repetition written out. std::regex takes
/// quadratic time for a row of empty ones.
constexpr std::size_t weight_max = 4096;
constexpr unsigned continuation_bits = 6;
constexpr unsigned continuation_mask = 0x3f;
constexpr unsigned continuation_mark = 0x80;
/// A byte of invalid UTF-8 becomes this plus its value: a surrogate, which no valid text contains.
constexpr unsigned stray_byte_base = 0xdc00;

std::wstring to_characters(std::string_view text) {
    std::wstring characters;
    while (!text.empty()) {
        const auto first = static_cast<unsigned char>(text.front());
        const auto size = static_cast<std::size_t>(std::countl_one(first));
        const bool is_sequence = size > 1 && utf8::is_valid(text.substr(0, size));
        unsigned character = size == 0 ? first : stray_byte_base + first;
        if (is_sequence) {
            character = first & (0xffU >> size);
            for (const char each : text.substr(1, size - 1)) {
                character = (character << continuation_bits) |
                            (static_cast<unsigned char>(each) & continuation_mask);
            }
        }
        characters += static_cast<wchar_t>(character);
        text.remove_prefix(is_sequence ? size : 1);
    }
    return characters;
}

std::string to_bytes(std::wstring_view characters) {
    std::string text;
    for (const wchar_t each : characters) {
        const auto character = static_cast<unsigned>(each);
        if (character < continuation_mark || (character & ~0xffU) == stray_byte_base) {
            text += static_cast<char>(character);
            continue;
        }
        const unsigned size = character < 0x800 ? 2 : character < 0x10000 ? 3 : 4;
        unsigned shift = continuation_bits * (size - 1);
        text += static_cast<char>((0xff00U >> size) | (character >> shift));
        while (shift > 0) {
            shift -= continuation_bits;
            text +=
                static_cast<char>(continuation_mark | ((character >> shift) & continuation_mask));
        }
    }
    return text;
}

bool is_one_of(char wanted, std::string_view all) {
    return all.find(wanted) != std::string_view::npos;
}

[[noreturn]] void reject_syntax(std::string_view what) {
    throw std::runtime_error{fmt::format("{} is not supported", what)};
}

/// Returns the digits at the front of `text`. std::regex computes numbers without a check for
/// overflow.
std::string_view checked_digits(std::string_view text) {
    const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
    if (digits.size() > std::numeric_limits<int>::digits10) {
        reject_syntax("a count or the number of a group with more than 9 digits");
    }
    return digits;
}

/// Reads the larger number of `{n}`, `{n,}` or `{n,m}`.
std::size_t highest_count(std::string_view quantifier) {
    const std::string_view low = checked_digits(quantifier.substr(1));
    const std::string_view rest = quantifier.substr(1 + low.size());
    const std::string_view high = rest.starts_with(',') ? checked_digits(rest.substr(1)) : low;
    return std::max(
        text::to_number<std::size_t>(low).value_or(0),
        text::to_number<std::size_t>(high).value_or(0)
    );
}

/// Rewrites a pattern of Java for the grammar ECMAScript, one element after the other.
class pattern_translation {
public:
    explicit pattern_translation(std::string_view java) : rest_(java) {}

    std::string run() {
        while (!rest_.empty()) {
            const std::size_t closed_weight = std::exchange(closed_weight_, 0);
            if (rest_.starts_with("\\Q")) {
                take_quotation();
            } else if (rest_.front() == '\\') {
                take_escape();
            } else if (is_in_class_) {
                take_class_member();
            } else if (is_one_of(rest_.front(), "*+?{")) {
                take_quantifier(closed_weight);
            } else {
                take_other();
            }
        }
        return translated_;
    }

private:
    void copy(std::size_t size) {
        const std::string_view taken = rest_.substr(0, size);
        translated_ += taken;
        rest_.remove_prefix(taken.size());
    }

    void take_quotation() {
        const std::size_t end = std::min(rest_.find("\\E"), rest_.size());
        for (const char each : rest_.substr(2, end - 2)) {
            translated_ += std::ispunct(static_cast<unsigned char>(each)) != 0 ? "\\" : "";
            translated_ += each;
        }
        rest_.remove_prefix(std::min(end + 2, rest_.size()));
    }

    void take_escape() {
        const char letter = rest_.size() > 1 ? rest_[1] : '\\';
        const bool is_known = is_one_of(letter, is_in_class_ ? "dDsSwW" : "bBdDsSwW123456789");
        if (std::isalnum(static_cast<unsigned char>(letter)) != 0 && !is_known) {
            reject_syntax(rest_.substr(0, 2));
        }
        if (is_one_of(letter, "bB")) {
            check_anchor();
        }
        if (is_one_of(letter, "123456789")) {
            translated_ += "(?:"; // so that quoted digits after it do not continue the number
            copy(1 + checked_digits(rest_.substr(1)).size());
            translated_ += ')';
            return;
        }
        copy(2);
    }

    void take_class_member() {
        if (rest_.starts_with("&&")) {
            reject_syntax("&& in a character class");
        }
        if (rest_.front() == '[') {
            reject_syntax("[ in a character class, as in [a[b]] or [[:alpha:]],");
        }
        is_in_class_ = rest_.front() != ']';
        copy(1);
    }

    /// `copied`: the weight of the group that it repeats; 0 for anything else.
    void take_quantifier(std::size_t copied) {
        if (rest_.front() == '{') {
            weight_ += 1 + copied * std::max<std::size_t>(highest_count(rest_), 1) - copied;
        }
        if (weight_ > weight_max) {
            reject_syntax(fmt::format("repeating groups more than {} times in all", weight_max));
        }
        copy(rest_.front() == '{' ? std::min(rest_.find('}'), rest_.size()) + 1 : 1);
        copy(rest_.starts_with('?') ? 1 : 0);
        if (!rest_.empty() && is_one_of(rest_.front(), "*+?{")) {
            reject_syntax("a quantifier after a quantifier, as in .*+,");
        }
    }

    void take_other() {
        if (rest_.starts_with("[]") || rest_.starts_with("[^]")) {
            reject_syntax("] without a backslash at the beginning of a character class");
        }
        if (rest_.front() == '^') {
            check_anchor();
        }
        if (rest_.front() == '(') {
            weights_before_.push_back(weight_++);
        } else if (rest_.front() == ')' && !weights_before_.empty()) {
            closed_weight_ = weight_ - weights_before_.back();
            weights_before_.pop_back();
        }
        has_lookahead_ = has_lookahead_ || rest_.starts_with("(?=") || rest_.starts_with("(?!");
        is_in_class_ = rest_.front() == '[';
        copy(rest_.starts_with("(?") ? 2 : 1);
    }

    /// In a lookahead, std::regex takes the present place for the beginning of the text.
    void check_anchor() const {
        if (has_lookahead_) {
            reject_syntax(R"(^, \b or \B in or after a lookahead)");
        }
    }

    std::string_view rest_;
    std::string translated_;
    bool is_in_class_ = false;
    bool has_lookahead_ = false;
    std::size_t weight_ = 0;                  ///< see `weight_max`
    std::vector<std::size_t> weights_before_; ///< each open group
    std::size_t closed_weight_ = 0;           ///< of the last element, if that was a group
};

std::wregex compile_pattern(std::string_view java) {
    if (java.size() > pattern_size_max) {
        throw std::runtime_error{fmt::format("an expression exceeds {} bytes", pattern_size_max)};
    }
    return std::wregex{to_characters(pattern_translation{java}.run())};
}

/// Takes the number after a `$`: as many digits as still name a group.
std::size_t take_group(std::wstring_view& rest, std::size_t group_count) {
    constexpr std::size_t base = 10;
    std::optional<std::size_t> group;
    while (!rest.empty() && rest.front() >= L'0' && rest.front() <= L'9') {
        const std::size_t longer =
            group.value_or(0) * base + static_cast<std::size_t>(rest.front() - L'0');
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

java_regex::java_regex(std::string_view pattern) : compiled_(compile_pattern(pattern)) {}

bool java_regex::matches(std::string_view text) const {
    return std::regex_match(to_characters(text), compiled_);
}

java_substitution::java_substitution(std::string_view from, std::string_view to, bool replaces_all)
    : from_(from), replaces_all_(replaces_all) {
    const std::wstring characters = to_characters(to);
    for (std::wstring_view rest = characters; !rest.empty();) {
        const wchar_t first = rest.front();
        rest.remove_prefix(1);
        if (first == L'$') {
            to_.push_back({.group = take_group(rest, from_.compiled().mark_count())});
        } else if (first != L'\\') {
            to_.push_back({first});
        } else if (rest.empty()) {
            throw std::runtime_error{"a replacement must not end with a backslash"};
        } else {
            to_.push_back({rest.front()});
            rest.remove_prefix(1);
        }
    }
}

/// After an empty match, Java searches from the next character; std::regex_replace would try the
/// same place again.
std::string java_substitution::apply(std::string_view text) const {
    const std::wstring input = to_characters(text);
    std::wstring output;
    auto copied = input.begin();
    auto flags = std::regex_constants::match_default;
    std::wsmatch found;
    for (auto next = copied;
         std::regex_search(next, input.end(), found, from_.compiled(), flags);) {
        output.append(copied, found[0].first);
        for (const piece& each : to_) {
            output += each.group ? found.str(*each.group) : std::wstring(1, each.character);
        }
        copied = found[0].second;
        const bool is_empty = found.length() == 0;
        if (!replaces_all_ || (is_empty && copied == input.end())) {
            break;
        }
        next = is_empty ? copied + 1 : copied;
        flags = std::regex_constants::match_prev_avail;
    }
    return to_bytes(output.append(copied, input.end()));
}

} // namespace conclave::configuration
