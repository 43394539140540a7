#include "common/authority/private_files.hpp"

#include "common/files/replacement.hpp"

#include <conclave/text_encoding.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave::authority {

namespace {

[[noreturn]] void fail_to(std::string_view verb, const std::filesystem::path& path, int why) {
    throw std::runtime_error{
        fmt::format("cannot {} {}: {}", verb, path.string(), std::strerror(why))};
}

/// @return the descriptor; after a failure it is closed, and the result is -1 with errno set
int with_access(int descriptor, const file_access& as) {
    if (descriptor < 0 ||
        ((!as.owner || ::fchown(descriptor, as.owner->first, as.owner->second) == 0) &&
         ::fchmod(descriptor, as.mode) == 0)) {
        return descriptor;
    }
    const int why = errno;
    ::close(descriptor);
    errno = why;
    return -1;
}

} // namespace

void write_file(const std::filesystem::path& path, std::string_view content, file_access as) {
    const auto create = [&as](const std::string& next) {
        return with_access(::open(next.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), as);
    };
    files::replacement next{path, ".next", create};
    if (!next.write(content) || !next.commit()) {
        fail_to("write", path, next.failure().value());
    }
}

void make_directory(const std::filesystem::path& path, file_access as) {
    if (::mkdir(path.c_str(), 0700) != 0) {
        const int why = errno;
        if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) {
            return;
        }
        fail_to("create", path, why);
    }
    const int made =
        with_access(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), as);
    if (made < 0) {
        fail_to("create", path, errno);
    }
    ::close(made);
}

std::string read_text(const std::filesystem::path& path) {
    if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) {
        fail_to("read", path, EISDIR);
    }
    std::ifstream file{path, std::ios::binary};
    if (!file) {
        fail_to("read", path, errno);
    }
    auto converted = text::to_utf8(std::string{std::istreambuf_iterator<char>{file}, {}});
    if (!converted) {
        throw std::runtime_error{fmt::format("{} {}", path.string(), to_string(converted.error()))};
    }
    std::erase(*converted, '\r');
    return *std::move(converted);
}

} // namespace conclave::authority
