#include "server/configuration/name_rules.hpp"

#include "server/configuration/java_regex.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

namespace conclave::configuration {

namespace {

// std::regex recurses over its input.
constexpr std::size_t format_size_max = 64;
constexpr std::size_t formatted_size_max = 2 * principal::size_max;

constexpr const char* rule_syntax =
    "expected DEFAULT or RULE:[n:format](regex)s/from/to/g, with no parentheses inside regex";

bool take_prefix(std::string_view& rest, std::string_view prefix) {
    const bool is_there = rest.starts_with(prefix);
    rest.remove_prefix(is_there ? prefix.size() : 0);
    return is_there;
}

/// Takes the text before `end`, and `end` itself.
std::string_view take_until(std::string_view& rest, char end) {
    const std::size_t size = rest.find(end);
    if (size == std::string_view::npos) {
        throw std::runtime_error{rule_syntax};
    }
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(size + 1);
    return taken;
}

/// Line breaks may separate rules too.
std::string_view skip_spaces(std::string_view text) {
    return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

/// Replaces $0, $1 and $2. Returns nothing if the format names a part that the principal lacks.
std::optional<std::string> fill_in(std::string_view format, const principal& from) {
    std::string filled;
    while (!format.empty()) {
        if (!take_prefix(format, "$")) {
            filled += format.front();
            format.remove_prefix(1);
            continue;
        }
        const std::string_view digits = format.substr(0, format.find_first_not_of("0123456789"));
        format.remove_prefix(digits.size());
        const auto index = text::to_number<unsigned>(digits);
        if (!index || *index > (from.host ? 2U : 1U)) {
            return std::nullopt;
        }
        filled += *index == 0 ? from.realm : *index == 1 ? from.user : from.host.value_or("");
    }
    return filled;
}

} // namespace

class name_rules::rule {
public:
    /// Takes one rule from the front of `rest`.
    /// @throws std::runtime_error if it is invalid, as std::regex does
    explicit rule(std::string_view& rest) {
        if (!take_prefix(rest, "RULE:[")) {
            throw std::runtime_error{rule_syntax};
        }
        part_count_ = text::to_number<unsigned>(take_until(rest, ':')).value_or(0);
        format_ = take_until(rest, ']');
        const principal example = *principal::parse(part_count_ == 1 ? "a@R" : "a/b@R");
        if (part_count_ == 0 || format_.size() > format_size_max || !fill_in(format_, example)) {
            throw std::runtime_error{fmt::format(
                "[n:format] needs the number of parts, and a format of at most {} bytes with $0 to "
                "$n",
                format_size_max
            )};
        }
        if (take_prefix(rest, "(")) {
            filter_.emplace(take_until(rest, ')'));
        }
        if (take_prefix(rest, "s/")) {
            const std::string_view from = take_until(rest, '/');
            const std::string_view to = take_until(rest, '/');
            substitution_.emplace(from, to, take_prefix(rest, "g"));
        }
    }

    /// Returns nothing if the rule does not fit.
    [[nodiscard]] std::optional<std::string> apply(const principal& to) const {
        if (part_count_ != (to.host ? 2U : 1U)) {
            return std::nullopt;
        }
        std::string name = fill_in(format_, to).value();
        if (name.size() > formatted_size_max || (filter_ && !filter_->matches(name))) {
            return std::nullopt;
        }
        return substitution_ ? substitution_->apply(name) : name;
    }

private:
    unsigned part_count_ = 0;
    std::string format_;
    std::optional<java_regex> filter_;
    std::optional<java_substitution> substitution_;
};

std::optional<principal> principal::parse(std::string_view text) {
    constexpr std::size_t none = std::string_view::npos;
    const std::size_t sign = text.find('@');
    const std::size_t slash = text.find('/');
    if (text.size() > size_max || sign == none || text.find_first_of("/@", sign + 1) != none ||
        slash != text.rfind('/')) {
        return std::nullopt;
    }
    principal parts{text.substr(0, std::min(slash, sign)), std::nullopt, text.substr(sign + 1)};
    if (slash != none) {
        parts.host = text.substr(slash + 1, sign - slash - 1);
    }
    return parts;
}

result<name_rules, std::string> name_rules::parse(std::string_view text) {
    name_rules read;
    for (std::string_view rest = skip_spaces(text); !rest.empty(); rest = skip_spaces(rest)) {
        const std::string_view start = rest;
        try {
            read.rules_.push_back(
                take_prefix(rest, "DEFAULT") ? nullptr : std::make_shared<rule>(rest)
            );
        } catch (const std::runtime_error& wrong) {
            return unexpected{
                fmt::format("invalid rule at \"{}\": {}", text::printable(start), wrong.what())};
        }
    }
    return read;
}

std::optional<std::string>
name_rules::short_name(const principal& of, std::string_view default_realm) const {
    for (const auto& each : rules_) {
        std::optional<std::string> name;
        if (each != nullptr) {
            name = each->apply(of);
        } else if (of.realm == default_realm) {
            name = of.user;
        }
        if (name) {
            const bool is_simple = !name->empty() && name->find_first_of("/@") == std::string::npos;
            return is_simple ? name : std::nullopt;
        }
    }
    return std::nullopt;
}

} // namespace conclave::configuration
