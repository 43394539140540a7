/// Which addresses of a name can be listened on here.
#pragma once

#include <algorithm>
#include <sys/socket.h>
#include <vector>

namespace conclave {

/// Whether a socket can be bound to this address at present, whatever the port.
[[nodiscard]] bool is_local_address(const sockaddr* address, socklen_t size);

/// False if the kernel cannot create IPv6 sockets. It need not have an IPv6 address.
[[nodiscard]] bool supports_ip_v6();

/// Returns `at`, except that `::` becomes 0.0.0.0 on a kernel without IPv6. So one configuration
/// listens on all addresses of any machine. `Endpoint` is one of Asio's.
template <class Endpoint>
[[nodiscard]] Endpoint with_supported_wildcard(const Endpoint& at) {
    const bool falls_back = at.address().is_unspecified() && !supports_ip_v6();
    return falls_back ? Endpoint{Endpoint::protocol_type::v4(), at.port()} : at;
}

/// Leaves out addresses that this machine does not have: "localhost" is ::1 as well where IPv6 is
/// switched off, as in many containers. If it has none of them, all stay, and binding says why.
/// `Endpoint` is one of Asio's.
template <class Endpoint>
void keep_local_addresses(std::vector<Endpoint>& of_name) {
    const auto others = std::stable_partition(of_name.begin(), of_name.end(), [](const auto& each) {
        return is_local_address(each.data(), static_cast<socklen_t>(each.size()));
    });
    if (others != of_name.begin()) {
        of_name.erase(others, of_name.end());
    }
}

} // namespace conclave
