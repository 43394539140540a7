#include "server/tools/commands/socket_owner.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <arpa/inet.h>
#include <array>
#include <bit>
#include <cstring>
#include <fstream>
#include <sstream>

namespace conclave {

namespace {

/// One end of a connection, as /proc/net/tcp writes it: 127.0.0.1:2181 is "0100007F" and ":0885".
/// The address consists of 32-bit words in the order of this machine.
struct proc_endpoint {
    std::string address;
    std::string port;
    bool is_v6 = false;
};

std::optional<proc_endpoint> end_of(int connection, int (*get)(int, sockaddr*, socklen_t*)) {
    sockaddr_in6 v6{};
    socklen_t size = sizeof v6;
    if (get(connection, reinterpret_cast<sockaddr*>(&v6), &size) != 0) {
        return std::nullopt;
    }
    if (v6.sin6_family == AF_INET6) {
        const auto words = std::bit_cast<std::array<std::uint32_t, 4>>(v6.sin6_addr);
        return proc_endpoint{
            fmt::format("{:08X}", fmt::join(words, "")),
            fmt::format(":{:04X}", ntohs(v6.sin6_port)),
            true};
    }
    sockaddr_in v4{};
    std::memcpy(&v4, &v6, sizeof v4);
    return proc_endpoint{
        fmt::format("{:08X}", v4.sin_addr.s_addr), fmt::format(":{:04X}", ntohs(v4.sin_port))};
}

/// A server that listens on all addresses of both families has its connections of IPv4 in the table
/// of IPv6.
std::string mapped(const std::string& v4) {
    return "0000000000000000FFFF0000" + v4;
}

std::optional<uid_t>
find_in(const char* table, const std::string& local, const std::string& remote_port) {
    constexpr std::string_view established = "01"; // a socket that was closed has no user: 0
    std::ifstream file{table};
    for (std::string line; std::getline(file, line);) {
        std::istringstream fields{line};
        std::string number;
        std::string from;
        std::string to;
        std::string state;
        std::string queues;
        std::string timer;
        std::string retransmits;
        std::string user;
        fields >> number >> from >> to >> state >> queues >> timer >> retransmits >> user;
        if (from == local && to.ends_with(remote_port) && state == established) {
            return text::to_number<uid_t>(user);
        }
    }
    return std::nullopt;
}

} // namespace

std::optional<uid_t> socket_owner(int connection) {
    const std::optional<proc_endpoint> own = end_of(connection, ::getsockname);
    const std::optional<proc_endpoint> other = end_of(connection, ::getpeername);
    if (!own || !other) {
        return std::nullopt;
    }
    const std::string local = other->address + other->port;
    if (!other->is_v6) {
        if (const auto found = find_in("/proc/net/tcp", local, own->port)) {
            return found;
        }
    }
    return find_in("/proc/net/tcp6", other->is_v6 ? local : mapped(local), own->port);
}

} // namespace conclave
