/// Regular expressions and replacements that were written for Java.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct pcre2_real_code_8;

namespace conclave::configuration {

/// An expression that gives Java's results, on the characters of UTF-8 text. It rejects the syntax
/// that PCRE2 would read in another way. Immutable.
class java_regex {
public:
    /// @throws std::runtime_error  if it is invalid or not supported, with the reason
    explicit java_regex(std::string_view written);

    /// Returns true if it matches all of `text`.
    [[nodiscard]] bool matches(std::string_view text) const;

    /// Returns the first match at or after `offset`, followed by its groups; empty without a match.
    /// @throws std::runtime_error  if PCRE2 gives up; so do all functions that search
    [[nodiscard]] std::vector<std::string_view>
    search(std::string_view text, std::size_t offset = 0, std::uint32_t options = 0) const;

    [[nodiscard]] std::size_t group_count() const;

private:
    std::shared_ptr<pcre2_real_code_8> compiled_;
};

/// Does what `replaceFirst` or `replaceAll` of Java's `Matcher` does. Immutable.
class java_substitution {
public:
    /// @throws std::runtime_error  if `from` or `to` is invalid or not supported, with the reason
    java_substitution(std::string_view from, std::string_view to, bool replaces_all);

    [[nodiscard]] std::string apply(std::string_view text) const;

private:
    /// One byte of the replacement, or the number of a group.
    struct piece {
        char literal = 0;
        std::optional<std::size_t> group{};
    };

    java_regex from_;
    std::vector<piece> to_;
    bool replaces_all_;
};

} // namespace conclave::configuration
