/// Compares the flags of a copy with those of the running etcd.
#pragma once

#include "server/etcd_program/given_flags.hpp"

#include <string>
#include <sys/types.h>

namespace conclave::as_etcd {

/// Names a flag whose other value could open, stop or limit the cluster after the switch; empty if
/// there is none.
[[nodiscard]] std::string objection_to_flags(const given_flags& own, pid_t etcd);

} // namespace conclave::as_etcd
