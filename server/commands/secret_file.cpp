#include "server/commands/secret_file.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>

namespace conclave {

result<std::string, std::string> read_secret(const std::string& file) {
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
    errno = 0; // a stream does not say why it cannot read
    std::ifstream in{file};
    std::string line;
    std::getline(in, line);
    line = line.substr(0, line.find('\r'));
    if (line.starts_with(byte_order_mark)) {
        line.erase(0, byte_order_mark.size());
    }
    if (line.empty()) {
        return unexpected{fmt::format(
            "no credentials in {}: {}",
            file,
            errno == 0 ? "its first line is empty" : std::strerror(errno)
        )};
    }
    return line;
}

} // namespace conclave
