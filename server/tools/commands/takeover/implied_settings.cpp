#include "server/tools/commands/takeover/implied_settings.hpp"

#include "server/system/sockets/sockets.hpp"
#include "server/tools/remote/tls_versions.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace conclave {

namespace {

std::string tls_versions_at(const endpoint& listener) {
    const endpoint server{
        fence::is_wildcard(listener.host) ? "127.0.0.1" : listener.host, listener.port};
    return fmt::format("{}", fmt::join(remote::accepted_tls_versions(server), ","));
}

bool is_on(const zookeeper_process& old, std::string_view key) {
    return text::lower_case(old.setting(key)) == "true";
}

std::optional<endpoint> tls_listener_of(const zookeeper_process& old) {
    const ensemble_server* const own = old.own_line();
    std::optional<endpoint> secure =
        old.listener_for("secureClientPort", own != nullptr ? own->secure_client : std::nullopt);
    return secure || !is_on(old, "client.portUnification")
               ? secure
               : old.listener_for("clientPort", own != nullptr ? own->client : std::nullopt);
}

} // namespace

std::vector<implied_setting> implied_settings(const zookeeper_process& old) {
    std::vector<implied_setting> found;
    if (!old.setting("enforce.auth.schemes").empty() && !is_on(old, "enforce.auth.enabled")) {
        found.push_back(
            {"enforce.auth.enabled", "false", "ZooKeeper does not enforce its enforce.auth.schemes"}
        );
    }
    // Whether ssl.protocol limits the versions depends on the releases of ZooKeeper and Java.
    if (!old.setting("ssl.protocol").empty() && old.setting("ssl.enabledProtocols").empty()) {
        if (const std::optional<endpoint> listener = tls_listener_of(old)) {
            found.push_back(
                {"ssl.enabledProtocols",
                 tls_versions_at(*listener),
                 "ssl.protocol does not determine which TLS versions ZooKeeper accepts"}
            );
        }
    }
    return found;
}

} // namespace conclave
