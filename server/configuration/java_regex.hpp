/// Regular expressions and replacements that were written for Java.
#pragma once

#include <optional>
#include <regex>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::configuration {

/// An expression that gives Java's results, on the characters of UTF-8 text. It rejects the syntax
/// that std::regex would read in another way. Immutable.
///
/// std::regex recurses over its input, so the caller must bound that to a few KiB.
class java_regex {
public:
    /// @throws std::runtime_error  if it is invalid or not supported, with the reason
    explicit java_regex(std::string_view pattern);

    /// Returns true if it matches all of `text`.
    [[nodiscard]] bool matches(std::string_view text) const;

    [[nodiscard]] const std::wregex& compiled() const { return compiled_; }

private:
    std::wregex compiled_;
};

/// Does what `replaceFirst` or `replaceAll` of Java's `Matcher` does. Immutable.
class java_substitution {
public:
    /// @throws std::runtime_error  if `from` or `to` is invalid or not supported, with the reason
    java_substitution(std::string_view from, std::string_view to, bool replaces_all);

    [[nodiscard]] std::string apply(std::string_view text) const;

private:
    /// One character of the replacement, or the number of a group.
    struct piece {
        wchar_t character = 0;
        std::optional<std::size_t> group{};
    };

    java_regex from_;
    std::vector<piece> to_;
    bool replaces_all_;
};

} // namespace conclave::configuration
