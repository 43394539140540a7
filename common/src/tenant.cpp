#include <conclave/tenant.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

namespace conclave {

/// A name is part of a setting, of a folder name, and of an OU, which has at most 64 characters.
std::optional<bytes> objection_to_tenant_name(bytes_view name) {
    constexpr std::size_t size_max = 64 - tenant_unit_prefix.size();
    if (name == default_tenant) {
        return "the tenant default always exists, and the configuration file sets its limits";
    }
    if (name.empty() || name.size() > size_max || name.front() == '-' ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != bytes_view::npos) {
        return fmt::format(
            "\"{}\" cannot be the name of a tenant: use up to {} lower-case letters, digits, "
            "dashes and underscores, and do not begin with a dash",
            text::printable(name.substr(0, 2 * size_max)),
            size_max
        );
    }
    return std::nullopt;
}

} // namespace conclave
