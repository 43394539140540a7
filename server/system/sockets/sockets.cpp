#include "server/system/sockets/sockets.hpp"

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <cstring>
#include <fcntl.h>
#include <mutex>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/un.h>
#include <unistd.h>
#include <vector>

namespace conclave::fence {

namespace {

constexpr int keep_alive_s = 2;

struct socket_address {
    sockaddr_storage storage{};
    socklen_t size = sizeof(sockaddr_storage);

    [[nodiscard]] const sockaddr* get() const {
        return reinterpret_cast<const sockaddr*>(&storage);
    }

    bool operator==(const socket_address& other) const {
        return size == other.size && std::memcmp(get(), other.get(), size) == 0;
    }
};

/// Returns no address if the name is unknown.
std::vector<socket_address> resolve(const endpoint& name) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    wanted.ai_flags = AI_NUMERICSERV;
    addrinfo* first = nullptr;
    if (::getaddrinfo(name.host.c_str(), std::to_string(name.port).c_str(), &wanted, &first) != 0) {
        return {};
    }
    std::vector<socket_address> found;
    for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
        socket_address& next = found.emplace_back();
        std::memcpy(&next.storage, each->ai_addr, each->ai_addrlen);
        next.size = each->ai_addrlen;
    }
    ::freeaddrinfo(first);
    return found;
}

descriptor open_socket(const socket_address& address) {
    return descriptor{
        ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
}

void set_option(const descriptor& socket, int level, int name, int value) {
    ::setsockopt(socket.get(), level, name, &value, sizeof value);
}

/// @return 0, or the number of the error
int connect_to(
    const descriptor& socket, const socket_address& address, std::chrono::milliseconds timeout
) {
    if (!socket.is_open() ||
        (::connect(socket.get(), address.get(), address.size) != 0 && errno != EINPROGRESS)) {
        return errno;
    }
    if (!socket.await(POLLOUT, timeout)) {
        return ETIMEDOUT;
    }
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    // A socket that dials a free local port may get that very port, and then connects to itself.
    socket_address own;
    ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&own.storage), &own.size);
    return own == address ? ECONNREFUSED : error;
}

} // namespace

descriptor::~descriptor() {
    if (is_open()) {
        ::close(number_);
    }
}

bool descriptor::await(short events, std::chrono::milliseconds timeout) const {
    pollfd wanted{number_, events, 0};
    return ::poll(&wanted, 1, static_cast<int>(timeout.count())) > 0;
}

result<descriptor, dial_error> dial(const endpoint& to, std::chrono::milliseconds timeout) {
    dial_error failed{"unknown host"};
    for (const socket_address& each : resolve(to)) {
        descriptor socket = open_socket(each);
        const int error = connect_to(socket, each, timeout);
        if (error == 0) {
            set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
            set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
            set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, keep_alive_s);
            set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, keep_alive_s);
            return socket;
        }
        // A refusal outweighs an address without a route, but not one that may hide a listener.
        if (error == ETIMEDOUT || (!failed.is_refused && !failed.has_timed_out)) {
            failed = {
                std::generic_category().message(error), error == ECONNREFUSED, error == ETIMEDOUT};
        }
    }
    return unexpected{std::move(failed)};
}

result<descriptor, std::errc> hold_port(const endpoint& address) {
    std::vector<socket_address> addresses = resolve(address);
    // Java listens on the IPv4 address of a name that has both kinds.
    std::stable_partition(addresses.begin(), addresses.end(), [](const socket_address& each) {
        return each.storage.ss_family == AF_INET;
    });
    for (const socket_address& each : addresses) {
        descriptor socket = open_socket(each);
        // With the option, closed connections of the last owner do not prevent the bind. Without
        // it, this socket keeps out programs that set the option themselves.
        set_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
        if (::bind(socket.get(), each.get(), each.size) == 0) {
            set_option(socket, SOL_SOCKET, SO_REUSEADDR, 0);
            return socket;
        }
        if (errno == EADDRINUSE) {
            return unexpected{std::errc::address_in_use};
        }
    }
    return unexpected{std::errc::address_not_available};
}

result<descriptor, std::error_code> open_local(
    const std::filesystem::path& folder,
    const std::string& name,
    int type,
    int (*use)(int, const sockaddr*, socklen_t)
) {
    descriptor socket{::socket(AF_UNIX, type | SOCK_CLOEXEC, 0)};
    // An address holds 107 bytes only, so it names the folder by a descriptor.
    const descriptor parent{::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
    const std::string path = "/proc/self/fd/" + std::to_string(parent.get()) + '/' + name;
    sockaddr_un address{AF_UNIX, {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    if (!parent.is_open() ||
        use(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
        return unexpected{std::error_code{errno, std::generic_category()}};
    }
    return socket;
}

bool is_same_endpoint(const endpoint& left, const endpoint& right) {
    if (left.port != right.port || left.host == right.host) {
        return left.port == right.port;
    }
    const std::vector<socket_address> some = resolve(left);
    const std::vector<socket_address> others = resolve(right);
    return std::find_first_of(some.begin(), some.end(), others.begin(), others.end()) != some.end();
}

bool is_wildcard(std::string_view host) {
    return host.find_first_not_of("0.:") == std::string_view::npos;
}

bool pause_for(std::chrono::milliseconds time, const std::stop_token& stop) {
    std::mutex unshared;
    std::unique_lock lock{unshared};
    std::condition_variable_any{}.wait_for(lock, stop, time, [] { return false; });
    return !stop.stop_requested();
}

} // namespace conclave::fence
