/// The rights of a certificate on keys: an etcd user without a password, and a role of the same
/// name.
#pragma once

#include "client/shell/keys/gateway.hpp"

#include <string>
#include <vector>

namespace conclave::shell::cert {

/// Returns the first key of each range that the role may use.
[[nodiscard]] outcome<std::vector<std::string>>
granted_keys(keys::gateway& at, const std::string& name);

/// Replaces the permissions of the role. Without prefixes, it deletes the user and the role.
[[nodiscard]] outcome<>
grant_keys(keys::gateway& at, const std::string& name, const std::vector<std::string>& prefixes);

} // namespace conclave::shell::cert
