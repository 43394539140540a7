#include "server/tools/commands/takeover/peer_tls_trial.hpp"

#include "server/daemon/tls_settings.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/system/tls/session.hpp"

#include <fmt/format.h>

#include <array>
#include <stdexcept>
#include <sys/socket.h>

namespace conclave {

namespace {

/// @param host  that the certificate must name; empty: any
/// @return the reason of the failure, or an empty text
std::string try_handshake(const tls::context& keys, const std::string& host) {
    std::array<int, 2> ends{-1, -1};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
        return {};
    }
    const std::array closing{fence::descriptor{ends[0]}, fence::descriptor{ends[1]}};
    tls::session dialer{keys, ends[0], tls::session::side::dialer};
    tls::session acceptor{keys, ends[1], tls::session::side::acceptor};
    constexpr int round_count = 4; // TLS 1.2 needs three
    for (int round = 0; round < round_count; ++round) {
        for (tls::session* const each : {&dialer, &acceptor}) {
            if (each->shake_hands() == tls::progress::failed) {
                return each->failure();
            }
        }
    }
    return host.empty() || dialer.is_peer_named(host) ? "" : "it does not name the host " + host;
}

} // namespace

std::string objection_to_peer_keys(const configuration::settings& configured) {
    if (!configured.quorum_uses_tls || configured.members.servers.size() <= 1) {
        return {};
    }
    const std::string& host = configured.members.servers.at(configured.server).addresses[0].host;
    const bool checks_host = configured.quorum_tls.verifies_host_name && !fence::is_wildcard(host);
    std::optional<tls::context> keys;
    try {
        keys.emplace(peer_tls_settings(configured).value());
    } catch (const std::runtime_error&) {
        return {};
    }
    const std::string failure = try_handshake(*keys, checks_host ? host : "");
    return failure.empty()
               ? failure
               : fmt::format(
                     "the other new servers would reject the certificate in ssl.quorum.keyStore: "
                     "{}. It must be valid for servers and clients, name the host of the own "
                     "server line, and have its authority in ssl.quorum.trustStore",
                     failure
                 );
}

} // namespace conclave
