/// Which addresses of a name can be listened on here.
#pragma once

#include <algorithm>
#include <sys/socket.h>
#include <vector>

namespace conclave {

/// Whether a socket can be bound to this address at present, whatever the port.
[[nodiscard]] bool is_local_address(const sockaddr* address, socklen_t size);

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
