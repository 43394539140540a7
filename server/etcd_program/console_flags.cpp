#include "server/etcd_program/console_flags.hpp"

#include "server/etcd_program/listener_flags.hpp"
#include "server/etcd_program/start_failure.hpp"

namespace conclave::as_etcd {

void set_console(const given_flags& flags, configuration::settings& resolved) {
    constexpr std::string_view console_flag = "listen-console-url";
    const std::vector<url> listeners = listeners_of(flags, console_flag);
    if (listeners.empty()) {
        return;
    }
    const std::string origin = flags.origin(console_flag);
    const url& console = listeners.front();
    if (listeners.size() > 1 || !console.socket_path.empty()) {
        refuse_start("{}: give one http or https URL", origin);
    }
    const bool clients_use_tls =
        resolved.etcd.ports_are_unified || !resolved.etcd.secure_listeners.empty();
    const bool is_loopback = console.at.host.starts_with("127.") || console.at.host == "::1";
    if (console.is_secure && !clients_use_tls) {
        refuse_start(
            "{}: https uses the certificates of the client port; add an https URL to "
            "--listen-client-urls",
            origin
        );
    }
    if (!console.is_secure && clients_use_tls && !is_loopback) {
        refuse_start(
            "{}: clients use TLS, but the console would send keys without it; use https, or a "
            "loopback address",
            origin
        );
    }
    resolved.admin_enabled = true;
    resolved.admin_host = console.at.host;
    resolved.admin_port = console.at.port;
    resolved.admin_forces_https = console.is_secure;
    resolved.admin_access = {
        .writes_enabled = true, .authorization_required = true, .serves_only_etcd = true};
}

} // namespace conclave::as_etcd
