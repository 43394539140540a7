/// Finds out whose process is at the other end of a connection within this machine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <sys/types.h>

namespace conclave {

/// The user whose process has accepted a connection of this one.
/// @param address, port  of the other end, as this process has connected to it
/// @param own_port  of this end
/// @return  nothing if the other end is on another machine or in another network namespace
[[nodiscard]] std::optional<uid_t>
socket_owner(const std::string& address, std::uint16_t port, std::uint16_t own_port);

} // namespace conclave
