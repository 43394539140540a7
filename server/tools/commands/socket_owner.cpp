#include "server/tools/commands/socket_owner.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <arpa/inet.h>
#include <array>
#include <cstring>
#include <fstream>
#include <sstream>

namespace conclave {

namespace {

/// "0100007F:0885", as /proc/net/tcp writes 127.0.0.1:2181: 32-bit words in the order of this
/// machine.
std::string proc_text(const std::string& address, std::uint16_t port) {
    std::array<std::uint32_t, 4> words{};
    const bool is_v6 = address.find(':') != std::string::npos;
    if (::inet_pton(is_v6 ? AF_INET6 : AF_INET, address.c_str(), words.data()) != 1) {
        return {};
    }
    std::string text;
    for (std::size_t index = 0; index < (is_v6 ? words.size() : 1); ++index) {
        text += fmt::format("{:08X}", words[index]);
    }
    return fmt::format("{}:{:04X}", text, port);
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

std::optional<uid_t>
socket_owner(const std::string& address, std::uint16_t port, std::uint16_t own_port) {
    const std::string local = proc_text(address, port);
    if (local.empty()) {
        return std::nullopt;
    }
    const std::string remote_port = fmt::format(":{:04X}", own_port);
    const bool is_v6 = address.find(':') != std::string::npos;
    if (!is_v6) {
        if (const auto found = find_in("/proc/net/tcp", local, remote_port)) {
            return found;
        }
    }
    return find_in("/proc/net/tcp6", is_v6 ? local : mapped(local), remote_port);
}

} // namespace conclave
