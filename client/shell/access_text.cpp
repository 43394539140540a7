#include "client/shell/access_text.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

namespace conclave::shell {

namespace {

/// zkCli.sh leaves the entry out, says so, and lets the list fail if nothing is left; here one bad
/// entry is enough, since a list with less in it than was asked for protects nobody.
unexpected<failure> bad_entry(std::string sentence) {
    return unexpected{
        failure{exit_code::usage, std::move(sentence), make_error_code(errc::invalid_acl), "null"}};
}

} // namespace

outcome<client::acl> parse_acl(std::string_view text) {
    client::acl entries;
    for (const std::string_view entry : text::split(text, ',')) {
        const std::size_t first = entry.find(':');
        const std::size_t last = entry.rfind(':');
        if (first == std::string_view::npos || first == last) {
            return bad_entry(fmt::format("{} does not have the form scheme:id:perm", entry));
        }
        const auto permissions = parse_permissions(entry.substr(last + 1));
        if (!permissions) {
            return bad_entry(fmt::format(
                "{} has invalid permissions: use the letters cdrwa after the last colon", entry
            ));
        }
        entries.emplace_back(
            *permissions,
            std::string{entry.substr(0, first)},
            std::string{entry.substr(first + 1, last - first - 1)}
        );
    }
    return entries;
}

} // namespace conclave::shell
