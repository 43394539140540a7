/// The ports that select a tenant.
#pragma once

#include "server/configuration/draft.hpp"

namespace conclave::configuration {

/// Reads `tenant.NAME.clientPort` or `tenant.NAME.etcd.clientPort`.
/// @return a sentence without the key
[[nodiscard]] result<void, std::string>
add_tenant_port(settings& to, std::string_view key, std::string_view value);

/// "tenant.red.clientPort"
[[nodiscard]] std::string key_of(const tenant_port& which);

/// Gives the ports their addresses, and reports those that are used twice.
void settle_tenant_ports(draft& from, report& out);

} // namespace conclave::configuration
