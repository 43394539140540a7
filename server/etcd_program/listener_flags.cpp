#include "server/etcd_program/listener_flags.hpp"

#include "server/etcd_program/flag_settings.hpp"
#include "server/etcd_program/start_failure.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <functional>
#include <sys/socket.h>
#include <unistd.h>

namespace conclave::as_etcd {

namespace {

bool has_ip_v6() {
    const int tried = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return tried >= 0 && ::close(tried) == 0;
}

bool is_ip_address(const std::string& host) {
    in6_addr ignored{};
    return ::inet_pton(AF_INET, host.c_str(), &ignored) == 1 ||
           ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &ignored) == 1;
}

void add_listeners(
    const std::vector<url>& all, std::vector<endpoint>& plain, std::vector<endpoint>& secure
) {
    for (const url& each : all) {
        (each.is_secure ? secure : plain).push_back(each.at);
    }
}

/// etcd serves both on an address that is listed with http and with https.
void unify_ports(configuration::etcd_options& of) {
    const auto has_plain_twin = [&of](const endpoint& each) {
        return std::ranges::count(of.listeners, each) != 0;
    };
    of.ports_are_unified = std::erase_if(of.secure_listeners, has_plain_twin) != 0;
}

net::http2_limits http2_limits_of(const given_flags& flags, bool has_tls) {
    constexpr std::chrono::milliseconds silence_min = std::chrono::seconds{1}; // as in gRPC
    net::http2_limits made;
    if (const std::int64_t count = flags.number("max-concurrent-streams", 0); count > 0) {
        made.stream_count_max =
            static_cast<std::uint32_t>(std::min<std::int64_t>(count, UINT32_MAX));
    }
    // With TLS, etcd usually allows any number of pings. So the flag must cut off no more clients.
    if (const auto interval = flags.duration("grpc-keepalive-min-time")) {
        made.ping_interval_min = has_tls ? std::min(*interval, made.ping_interval_min) : *interval;
    }
    const auto silence = flags.duration("grpc-keepalive-interval", "2h");
    const auto timeout = flags.duration("grpc-keepalive-timeout", "20s");
    const bool is_asked =
        flags.has("grpc-keepalive-interval") || flags.has("grpc-keepalive-timeout");
    if (is_asked && silence && timeout) {
        made.silence_max = std::max(*silence, silence_min);
        made.ping_timeout = *timeout;
    }
    return made;
}

/// The local address of a connection must show that it came through the listener without TLS.
bool is_distinct(const endpoint& plain, const endpoint& secure) {
    const auto is_wildcard = [](const endpoint& each) {
        return each.host == "::" || each.host == "0.0.0.0";
    };
    const bool share_host = plain.host == secure.host || is_wildcard(plain) || is_wildcard(secure);
    return plain.port != 0 && (plain.port != secure.port || !share_host);
}

void set_peer_listeners(const given_flags& flags, configuration::settings& into) {
    std::vector<endpoint> plain;
    std::vector<endpoint> secure;
    add_listeners(listeners_of(flags, "listen-peer-urls", default_peer_url), plain, secure);
    into.quorum_uses_tls = !secure.empty();
    into.named.peer_listeners = secure;
    for (const endpoint& each : plain) {
        if (!std::ranges::all_of(secure, std::bind_front(is_distinct, each))) {
            refuse_start(
                "{} has URLs with and without TLS; give each one without TLS its own fixed TCP "
                "port",
                flags.origin("listen-peer-urls")
            );
        }
        into.named.peer_listeners.push_back(each);
        into.named.plain_peer_listeners.push_back({each.host, each.port});
    }
}

} // namespace

std::vector<url>
listeners_of(const given_flags& flags, std::string_view flag, std::string_view otherwise) {
    std::vector<url> all = flags.urls(flag, otherwise);
    for (url& each : all) {
        std::string& host = each.at.host;
        if (!each.socket_path.empty()) {
            each.at = {each.socket_path, 0};
        } else if (host == "localhost") {
            host = "127.0.0.1";
        } else if (!is_ip_address(host)) {
            refuse_start(
                "{}: expected an IP address to listen on, not {}; use the address, or 0.0.0.0",
                flags.origin(flag),
                host
            );
        } else if (host == "0.0.0.0" && has_ip_v6()) {
            host = "::"; // as in Go, it also accepts IPv6
        }
    }
    return all;
}

void set_listeners(const given_flags& flags, configuration::settings& into) {
    configuration::etcd_options& port = into.etcd;
    add_listeners(
        listeners_of(flags, "listen-client-urls", default_client_url),
        port.listeners,
        port.secure_listeners
    );
    add_listeners(
        listeners_of(flags, "listen-client-http-urls"), port.listeners, port.secure_listeners
    );
    add_listeners(
        listeners_of(flags, "listen-metrics-urls"),
        port.metrics_listeners,
        port.secure_metrics_listeners
    );
    unify_ports(port);
    port.has_gateway = flags.text("enable-grpc-gateway") != "false";
    port.http2 = http2_limits_of(flags, port.ports_are_unified || !port.secure_listeners.empty());
    set_peer_listeners(flags, into);
    if (flags.has("listen-client-urls") && !flags.has("advertise-client-urls") &&
        !flags.is_from_file) {
        refuse_start(
            "--advertise-client-urls is required when {} is set; give the URLs by which clients "
            "reach this member",
            flags.origin("listen-client-urls")
        );
    }
    into.core.keys.client_urls = texts_of(flags.urls("advertise-client-urls", default_client_url));
}

} // namespace conclave::as_etcd
