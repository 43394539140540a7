#include "server/tools/from_zookeeper/takeover/listener_review.hpp"

#include "server/tools/from_zookeeper/takeover/old_members.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <unistd.h>

namespace conclave::takeover {

namespace {

using preflight::accepts;

bool are_loopback(const std::vector<endpoint>& addresses) {
    return std::ranges::all_of(addresses, is_loopback, &endpoint::host);
}

bool is_ip_v6(const std::string& host) {
    return host.find(':') != std::string::npos;
}

struct client_port {
    endpoint address;
    std::string_view key; ///< that sets the address
    bool has_default_address;
};

class listener_reviewer {
public:
    listener_reviewer(
        const server_list& old, const new_server& own, std::span<const tcp_socket> sockets
    )
        : old_(old), own_(own), sockets_(sockets) {}

    findings run() {
        for (const endpoint& each : own_.listeners) {
            review({each, "clientPortAddress", own_.has_default_address});
        }
        for (const endpoint& each : own_.secure_listeners) {
            review({each, "secureClientPortAddress", own_.has_default_secure_address});
        }
        return std::move(found_);
    }

private:
    void review(const client_port& port) {
        const std::string& host = port.address.host;
        const std::string old_host = host_of_zookeeper(port);
        if (const std::string reached = address_of_lost_client(port, old_host); !reached.empty()) {
            return found_.object(
                check::listeners,
                fmt::format(
                    "clients are connected to ZooKeeper at {}, where the new server will not "
                    "listen; set {}={}",
                    to_string(endpoint{reached, port.address.port}),
                    port.key,
                    old_host
                )
            );
        }
        if (is_loopback(host) && !is_loopback(old_host)) {
            return review_loopback(port);
        }
        if (host == "0.0.0.0" &&
            std::ranges::any_of(election_addresses(old_), is_ip_v6, &endpoint::host)) {
            return found_.object(
                check::listeners,
                fmt::format(
                    "ZooKeeper's servers have IPv6 addresses, but port {} of the new server will "
                    "accept only IPv4; set {}=::",
                    port.address.port,
                    port.key
                )
            );
        }
        if (!old_host.empty() && (old_host == "::" ? host != "::" : !accepts(host, old_host))) {
            found_.notes.push_back(fmt::format(
                "ZooKeeper listens on {}, but the new server only on {}; if a client needs the "
                "difference, set {}={}",
                to_string(endpoint{old_host, port.address.port}),
                to_string(port.address),
                port.key,
                old_host
            ));
        }
    }

    /// With the same zoo.cfg, ZooKeeper listens on all addresses and Conclave on 127.0.0.1.
    void review_loopback(const client_port& port) {
        std::string sentence = fmt::format(
            "port {0} of the new server will accept only clients of its own machine; set {1}=* for "
            "others, or :: for IPv6 too",
            port.address.port,
            port.key
        );
        const bool has_public_port =
            !are_loopback(own_.listeners) || !are_loopback(own_.secure_listeners);
        const bool seems_intended =
            has_public_port ? !port.has_default_address : are_loopback(election_addresses(old_));
        if (seems_intended) {
            found_.notes.push_back(std::move(sentence));
        } else {
            found_.object(check::listeners, std::move(sentence));
        }
    }

    /// Several servers on one machine may have the same port at different addresses. A socket that
    /// shares no address with a chosen one belongs to such a neighbor.
    [[nodiscard]] std::string host_of_zookeeper(const client_port& port) const {
        std::string other;
        for (const tcp_socket& each : sockets_) {
            if (!each.is_listening || each.local.port != port.address.port) {
                continue;
            }
            if (accepts(each.local.host, port.address.host) ||
                accepts(port.address.host, each.local.host)) {
                return each.local.host;
            }
            other = each.local.host;
        }
        return port.has_default_address ? other : "";
    }

    [[nodiscard]] std::string
    address_of_lost_client(const client_port& port, const std::string& old_host) const {
        std::set<std::string> reached;
        for (const tcp_socket& each : sockets_) {
            if (!each.is_listening && each.local.port == port.address.port) {
                reached.insert(each.local.host);
            }
        }
        for (const std::string& each : reached) {
            if (!old_host.empty() && accepts(old_host, each) && !accepts(port.address.host, each)) {
                return each;
            }
        }
        return {};
    }

    const server_list& old_;
    const new_server& own_;
    std::span<const tcp_socket> sockets_;
    findings found_;
};

} // namespace

std::vector<tcp_socket> sockets_of_this_machine() {
    return sockets_in_network_of(::getpid());
}

findings review_listeners(
    const server_list& old, const new_server& own, std::span<const tcp_socket> sockets
) {
    return listener_reviewer{old, own, sockets}.run();
}

} // namespace conclave::takeover
