#include "server/tools/commands/secret_file.hpp"

#include <conclave/text_encoding.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>

namespace conclave {

result<std::string, std::string> read_secret(const std::string& file) {
    constexpr std::size_t size_max = std::size_t{64} << 10U;
    errno = 0; // a stream does not say why it cannot read
    std::ifstream in{file, std::ios::binary};
    std::string content(size_max, '\0');
    in.read(content.data(), static_cast<std::streamsize>(content.size()));
    content.resize(static_cast<std::size_t>(in.gcount()));
    const auto text = text::to_utf8(content);
    if (!text) {
        return unexpected{
            fmt::format("no credentials in {}: it {}", file, to_string(text.error()))};
    }
    std::string line = text->substr(0, text->find_first_of("\r\n"));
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
