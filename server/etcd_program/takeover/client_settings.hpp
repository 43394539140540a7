/// Says how a copy and the command `switch` reach etcd.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/etcd_program/given_flags.hpp"
#include "server/tools/from_etcd/etcd_source.hpp"

namespace conclave::as_etcd {

/// Reads etcdctl's variables: ETCDCTL_ENDPOINTS, _CACERT, _CERT, _KEY, _USER and _PASSWORD.
[[nodiscard]] migration::source_settings settings_of_etcdctl();

/// Returns the member's own client URLs. Its certificates count unless the variables name others.
[[nodiscard]] migration::source_settings
settings_for_own_member(const given_flags& flags, const configuration::settings& configured);

/// Adds the remedy to a failure of a login or of TLS.
[[nodiscard]] std::string explain(const migration::call_failure& failed);

} // namespace conclave::as_etcd
