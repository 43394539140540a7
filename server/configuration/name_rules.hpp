/// The value of `security.auth_to_local`: rules that map a Kerberos principal to a short name.
#pragma once

#include <conclave/result.hpp>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::configuration {

/// The parts of `user[/host]@REALM`. They refer to the text that was parsed.
struct principal {
    /// Bounds the recursion of regular expressions.
    static constexpr std::size_t size_max = 1024;

    std::string_view user;
    std::optional<std::string_view> host;
    std::string_view realm;

    /// Returns nothing for a text of another form, or a longer one.
    [[nodiscard]] static std::optional<principal> parse(std::string_view text);
};

/// A list of `DEFAULT` and `RULE:[n:format](regex)s/from/to/g`, as in ZooKeeper. Immutable.
class name_rules {
public:
    /// The error names the first invalid rule.
    [[nodiscard]] static result<name_rules, std::string> parse(std::string_view text);

    /// Applies the first rule that fits. Returns nothing if none does, or if its result is empty or
    /// contains `/` or `@`.
    [[nodiscard]] std::optional<std::string>
    short_name(const principal& of, std::string_view default_realm) const;

private:
    class rule;

    std::vector<std::shared_ptr<const rule>> rules_; ///< null: DEFAULT
};

} // namespace conclave::configuration
