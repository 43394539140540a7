#include "common/network/socket_table.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <arpa/inet.h>
#include <array>
#include <fstream>
#include <optional>
#include <sstream>

namespace conclave {

namespace {

/// The kernel prints an address as words of 32 bits in the byte order of the machine.
std::optional<endpoint> parse_address(std::string_view field) {
    constexpr std::size_t word_size = 8;
    std::array<std::uint32_t, 4> words{};
    const std::size_t colon = field.find(':');
    if (colon != word_size && colon != word_size * words.size()) {
        return std::nullopt;
    }
    for (std::size_t index = 0; index < colon / word_size; ++index) {
        words.at(index) =
            text::to_number<std::uint32_t>(field.substr(index * word_size, word_size), 16)
                .value_or(0);
    }
    std::array<char, INET6_ADDRSTRLEN> printed{};
    ::inet_ntop(
        colon == word_size ? AF_INET : AF_INET6, words.data(), printed.data(), printed.size()
    );
    std::string host = printed.data();
    if (constexpr std::string_view mapped = "::ffff:";
        host.starts_with(mapped) && host.find('.') != std::string::npos) {
        host.erase(0, mapped.size());
    }
    return endpoint{host, text::to_number<std::uint16_t>(field.substr(colon + 1), 16).value_or(0)};
}

} // namespace

std::vector<tcp_socket> parse_socket_table(std::string_view content) {
    constexpr std::string_view established = "01";
    constexpr std::string_view listening = "0A";
    constexpr std::size_t owner_index = 7;
    constexpr std::size_t inode_index = 9;
    std::vector<tcp_socket> found;
    for (const std::string_view line : text::split(content, '\n')) {
        std::vector<std::string_view> fields = text::split(line, ' ');
        std::erase(fields, std::string_view{});
        if (fields.size() <= inode_index || (fields[3] != established && fields[3] != listening)) {
            continue;
        }
        const std::optional<endpoint> local = parse_address(fields[1]);
        const std::optional<endpoint> remote = parse_address(fields[2]);
        const auto inode = text::to_number<std::uint64_t>(fields[inode_index]);
        const auto owner = text::to_number<uid_t>(fields[owner_index]);
        if (local && remote && inode && owner) {
            found.push_back({*local, *remote, fields[3] == listening, *inode, *owner});
        }
    }
    return found;
}

std::vector<tcp_socket> sockets_in_network_of(pid_t process) {
    std::string content;
    for (const char* table : {"net/tcp", "net/tcp6"}) {
        std::ostringstream read;
        read << std::ifstream{fmt::format("/proc/{}/{}", process, table)}.rdbuf();
        content += read.str();
    }
    return parse_socket_table(content);
}

bool is_loopback(std::string_view host) {
    return host == "localhost" || host.starts_with("127.") || host == "::1";
}

} // namespace conclave
