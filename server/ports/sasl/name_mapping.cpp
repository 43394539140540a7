#include "server/ports/sasl/name_mapping.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <stdexcept>

namespace conclave::sasl {

name_mapping::name_mapping(const configuration::sasl_options& options, std::string default_realm)
    : rules_(configuration::name_rules::parse(options.name_rules).value())
    , default_realm_(std::move(default_realm))
    , removes_host_(options.removes_host)
    , removes_realm_(options.removes_realm) {}

result<std::string, std::string> name_mapping::id_of(std::string_view name) const {
    if (name.find('@') == std::string_view::npos) {
        return std::string{name};
    }
    const auto parts = configuration::principal::parse(name);
    if (!parts) {
        return unexpected{fmt::format(
            "the principal {} is not user@REALM or user/host@REALM of at most {} bytes",
            text::printable(name),
            configuration::principal::size_max
        )};
    }
    std::optional<std::string> id;
    try {
        id = rules_.short_name(*parts, default_realm_);
    } catch (const std::runtime_error& problem) { // a later rule would give another identity
        return unexpected{fmt::format(
            "cannot apply auth_to_local to {}: {}", text::printable(name), problem.what()
        )};
    }
    if (!id) {
        return std::string{name};
    }
    if (parts->host && !removes_host_) {
        *id += fmt::format("/{}", *parts->host);
    }
    if (!removes_realm_) {
        *id += fmt::format("@{}", parts->realm);
    }
    return *std::move(id);
}

} // namespace conclave::sasl
