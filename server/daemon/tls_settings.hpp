/// From the keys of TLS to what the network is told.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/ports/net/sockets/settings.hpp"
#include "server/ports/net/sockets/tls_stream.hpp"

#include <optional>

namespace conclave {

/// Nothing if clients cannot use TLS.
[[nodiscard]] std::optional<net::client_tls_settings>
client_tls_settings(const configuration::settings& configured);

/// Nothing if etcd clients cannot use TLS. Their keys are those of ZooKeeper clients.
[[nodiscard]] std::optional<net::client_tls_settings>
etcd_tls_settings(const configuration::settings& configured);

/// Nothing if servers talk to each other without TLS.
[[nodiscard]] std::optional<tls::settings>
peer_tls_settings(const configuration::settings& configured);

/// Nothing if the admin endpoint speaks plain HTTP alone.
[[nodiscard]] std::optional<tls::settings>
endpoint_tls_settings(const configuration::settings& configured);

[[nodiscard]] net::peer_tls_policy peer_tls_policy(const configuration::settings& configured);

/// The streams between servers, which live on `user`. With TLS, the files are followed on the
/// context that `loader` returns; without a `loader` they are read once.
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] net::peer_stream_factory make_peer_streams(
    const configuration::settings& configured,
    const std::function<net::asio::io_context&()>& loader,
    net::asio::io_context& user
);

} // namespace conclave
