/// From what an operator writes to the addresses that are listened on.
#pragma once

#include "server/ports/net/sockets/asio.hpp"
#include "server/ports/net/sockets/settings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace conclave::net {

/// All addresses of all entries, each once. Asks the resolver of the system where a name is given,
/// and waits for it.
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] std::vector<tcp::endpoint>
resolve(asio::io_context& context, const std::vector<listen_address>& addresses);

/// An address that needs no resolver; nothing for a name.
[[nodiscard]] std::optional<tcp::endpoint> literal_endpoint(const listen_address& address);

/// What a resolver has found and this machine has, each once.
[[nodiscard]] std::vector<tcp::endpoint> endpoints_of(const tcp::resolver::results_type& found);

/// A sentence for the operator.
[[nodiscard]] std::string
unknown_name_text(const listen_address& address, const error_code& failed);

/// Whether an IPv4 address listens on this port: a socket for IPv6 beside it must then leave IPv4
/// to it.
[[nodiscard]] bool has_v4_at(const std::vector<tcp::endpoint>& all, std::uint16_t port);

/// The address without the wrapping that an IPv6 socket puts around an IPv4 peer, so that a client
/// has one address, whatever socket it came through.
[[nodiscard]] tcp::endpoint unwrapped(const tcp::endpoint& peer);

/// As an operator writes it: address and port, an IPv6 address in brackets.
[[nodiscard]] std::string endpoint_text(const tcp::endpoint& endpoint);

} // namespace conclave::net
