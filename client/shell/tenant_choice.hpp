/// How `--tenant` reaches its tenant, and never another one.
#pragma once

#include "client/shell/failure.hpp"

#include <string>

namespace conclave::shell {

class shell;

/// Issues a credential for the root of a tenant with the CA of a cluster folder. It is kept in
/// memory only, so it needs no record and no revocation.
/// @return a path that is valid within this process
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] std::string
transient_credential(const std::string& cluster, const std::string& tenant);

/// Fails unless the servers of the shell put its connections into the tenant that it has chosen.
[[nodiscard]] outcome<> check_tenant(shell& in);

} // namespace conclave::shell
