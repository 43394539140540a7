/// Reads the values of the SASL keys, and checks them together.
#pragma once

#include "server/configuration/draft.hpp"

#include <string>
#include <string_view>

namespace conclave::configuration {

void settle_sasl(draft& from, report& out);

/// Returns true if an `authProvider.*` line names ZooKeeper's class for the scheme sasl.
[[nodiscard]] bool has_sasl_provider(const sasl_options& options);

namespace special {

result<void, std::string> apply_provider(draft& into, std::string_view key, std::string_view value);
result<void, std::string>
apply_super_user(draft& into, std::string_view key, std::string_view value);
result<void, std::string>
apply_name_rules(draft& into, std::string_view key, std::string_view value);

/// Lists the names of `superUser` and of all `superUser.*`.
std::string show_super_users(const settings& values);

} // namespace special

} // namespace conclave::configuration
