#include "server/ports/net/sockets/unix_socket.hpp"

#include "server/ports/net/sockets/resolve.hpp"

#include <filesystem>
#include <sys/un.h>
#include <unistd.h>

namespace conclave::net {

namespace {

bool is_unix_socket(tcp_socket& socket) {
    int family = AF_UNSPEC;
    socklen_t size = sizeof family;
    ::getsockopt(socket.native_handle(), SOL_SOCKET, SO_DOMAIN, &family, &size);
    return family == AF_UNIX;
}

/// `attach` is `bind` or `connect`.
template <class Socket, class Attach>
error_code open_at(Socket& closed, const std::string& path, Attach attach) {
    sockaddr_un address{AF_UNIX, {}};
    if (path.size() >= sizeof address.sun_path) {
        return asio::error::name_too_long;
    }
    path.copy(address.sun_path, path.size());
    const int opened = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    error_code failed;
    if (opened < 0 || attach(opened, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
        failed = {errno, asio::error::get_system_category()};
    } else {
        closed.assign(tcp::v4(), opened, failed);
    }
    if (failed && opened >= 0) {
        ::close(opened);
    }
    return failed;
}

/// A killed server leaves its socket, and a harness may reserve the name with an empty file.
bool is_replaceable(const executor& loop, const std::string& path) {
    std::error_code ignored; // `bind` reports the trouble with the path
    tcp_socket probe{loop};
    return std::filesystem::is_socket(path, ignored)
               ? connect_to_path(probe, path) == asio::error::connection_refused
               : std::filesystem::file_size(path, ignored) == 0;
}

} // namespace

tcp::endpoint unix_endpoint() {
    return {asio::ip::address_v4::loopback(), 0};
}

tcp::endpoint local_end_of(tcp_socket& connected, error_code& failed) {
    return is_unix_socket(connected) ? unix_endpoint()
                                     : unwrapped(connected.local_endpoint(failed));
}

tcp::endpoint remote_end_of(tcp_socket& connected, error_code& failed) {
    return is_unix_socket(connected) ? unix_endpoint()
                                     : unwrapped(connected.remote_endpoint(failed));
}

error_code connect_to_path(tcp_socket& closed, const std::string& path) {
    const error_code failed = open_at(closed, path, ::connect);
    const bool is_missing = failed == boost::system::errc::no_such_file_or_directory;
    return is_missing ? asio::error::connection_refused : failed;
}

error_code socket_file::listen(tcp_acceptor& closed, const std::string& path) {
    if (is_replaceable(closed.get_executor(), path)) {
        ::unlink(path.c_str());
    }
    error_code failed = open_at(closed, path, ::bind);
    if (!failed) {
        path_ = path;
        closed.listen(asio::socket_base::max_listen_connections, failed);
    }
    return failed;
}

void socket_file::remove() {
    if (!path_.empty()) {
        ::unlink(path_.c_str());
        path_.clear();
    }
}

} // namespace conclave::net
