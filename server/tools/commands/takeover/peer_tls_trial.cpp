#include "server/tools/commands/takeover/peer_tls_trial.hpp"

#include "server/daemon/tls_settings.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/system/tls/trial.hpp"

#include <fmt/format.h>

#include <stdexcept>

namespace conclave {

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
    const std::string failure = tls::try_handshake(*keys, *keys, checks_host ? host : "");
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
