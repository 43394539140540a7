/// Reads etcd's configuration file.
#pragma once

#include "server/etcd_program/given_flags.hpp"

#include <string>

namespace conclave::as_etcd {

/// Keys are the names of flags, apart from the nested ones for TLS. Unknown keys are warnings.
/// @throws start_failure
[[nodiscard]] given_flags read_yaml_file(const std::string& path);

} // namespace conclave::as_etcd
