#include "client/shell/local_token.hpp"

#include <conclave/operator_token.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <arpa/inet.h>
#include <fcntl.h>
#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

namespace conclave::shell {

namespace {

std::string named_token_file(std::string_view response) {
    constexpr std::string_view field = "\r\nConclave-Token-File: ";
    const std::size_t begin = response.find(field);
    std::string_view rest =
        begin == std::string_view::npos ? "" : response.substr(begin + field.size());
    rest = rest.substr(0, rest.find('\r'));
    std::string decoded;
    while (!rest.empty()) {
        const auto escaped = rest.starts_with('%') && rest.size() >= 3
                                 ? text::to_number<std::uint8_t>(rest.substr(1, 2), 16)
                                 : std::nullopt;
        decoded += escaped ? static_cast<char>(*escaped) : rest.front();
        rest.remove_prefix(escaped ? 3 : 1);
    }
    return decoded;
}

/// Returns the ids of the users whose sockets can accept a connection to 127.0.0.1:`port`.
std::set<std::string> users_listening_on(std::uint16_t port) {
    constexpr std::size_t address_column = 1;
    constexpr std::size_t state_column = 3;
    constexpr std::size_t user_column = 7;
    constexpr std::string_view listening = "0A";
    const std::string loopback = fmt::format("{:08X}:{:04X}", htonl(INADDR_LOOPBACK), port);
    const std::string any_address = fmt::format("00000000:{:04X}", port);
    std::set<std::string> users;
    for (const char* const table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
        std::ifstream file{table};
        for (std::string line; std::getline(file, line);) {
            std::istringstream in{line};
            const std::vector<std::string> row{std::istream_iterator<std::string>{in}, {}};
            if (row.size() > user_column && row[state_column] == listening &&
                (row[address_column].ends_with(loopback) ||
                 row[address_column].ends_with(any_address))) {
                users.insert(row[user_column]);
            }
        }
    }
    return users;
}

} // namespace

std::optional<std::string> local_token(std::string_view response, std::uint16_t port) {
    // One descriptor for the owner and the content, so that the file cannot be exchanged between.
    const int file = ::open(named_token_file(response).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return std::nullopt;
    }

    struct ::stat found {};

    constexpr std::size_t size_max = 256;
    std::string content(size_max, '\n');
    const bool is_read = ::fstat(file, &found) == 0 && S_ISREG(found.st_mode) &&
                         users_listening_on(port) == std::set{std::to_string(found.st_uid)} &&
                         ::read(file, content.data(), content.size()) > 0;
    ::close(file);
    const std::string line = content.substr(0, content.find('\n'));
    return is_read && is_created_token(line) ? std::optional{line} : std::nullopt;
}

} // namespace conclave::shell
