/// Turns etcd's flags into the settings of a server that has no members yet.
#pragma once

#include "server/configuration/load.hpp"
#include "server/etcd_program/given_flags.hpp"

namespace conclave::as_etcd {

inline constexpr std::string_view default_client_url = "http://localhost:2379";
inline constexpr std::string_view default_peer_url = "http://localhost:2380";

[[nodiscard]] std::string data_directory_of(const given_flags& flags);

/// Only the ports that the flags name are opened. Touches no file.
/// @throws start_failure
[[nodiscard]] configuration::loaded settings_of(const given_flags& flags);

} // namespace conclave::as_etcd
