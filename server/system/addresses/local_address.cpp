#include "server/system/addresses/local_address.hpp"

#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <unistd.h>

namespace conclave {

bool is_local_address(const sockaddr* address, socklen_t size) {
    sockaddr_storage any_port{};
    std::memcpy(&any_port, address, std::min<std::size_t>(size, sizeof any_port));
    // The port stands at the same place in both families.
    reinterpret_cast<sockaddr_in&>(any_port).sin_port = 0;
    const int probe = ::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (probe < 0) {
        return false;
    }
    const bool is_bound = ::bind(probe, reinterpret_cast<const sockaddr*>(&any_port), size) == 0;
    ::close(probe);
    return is_bound;
}

bool supports_ip_v6() {
    const int probe = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (probe < 0) {
        return errno != EAFNOSUPPORT;
    }
    ::close(probe);
    return true;
}

} // namespace conclave
