/// `conclave tenant`: creates, changes, lists and deletes tenants through the admin endpoint.
#pragma once

#include "client/shell/arguments.hpp"
#include "client/shell/failure.hpp"

#include <conclave/tenant.hpp>

namespace conclave::shell {
class shell;
}

namespace conclave::shell::commands {

outcome<> tenant(shell& in, const arguments& given);

/// Fails unless the cluster has that tenant.
[[nodiscard]] outcome<> require_tenant(shell& in, const std::string& name);

/// Reads "2G", "500" or "1h", in the unit of the limit. Nothing: the word "default".
[[nodiscard]] outcome<std::optional<std::int64_t>>
parse_tenant_limit(const tenant_limit_facts& of, std::string written);

} // namespace conclave::shell::commands
