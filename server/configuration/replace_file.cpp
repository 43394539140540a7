#include "server/configuration/replace_file.hpp"

#include "common/files/replacement.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

namespace conclave::configuration {

namespace {

/// Sets owner and permissions before there is any content that others could read.
int create_like(const std::string& path, const struct ::stat& other) {
    constexpr mode_t permission_bits = 0777;
    const int made = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (made < 0) {
        return made;
    }
    mode_t mode = other.st_mode & permission_bits;
    const bool keeps_group = ::fchown(made, other.st_uid, other.st_gid) == 0 ||
                             ::fchown(made, static_cast<uid_t>(-1), other.st_gid) == 0;
    if (!keeps_group) {
        mode &= ~static_cast<mode_t>(S_IRWXG);
    }
    if (::fchmod(made, mode) == 0) {
        return made;
    }
    ::close(made); // it succeeds, and so leaves errno alone
    return -1;
}

} // namespace

void replace_file(const std::string& path, std::string_view content) {
    struct ::stat before {};

    const bool exists = ::stat(path.c_str(), &before) == 0;
    if (!exists && errno != ENOENT) {
        throw std::system_error{errno, std::generic_category(), path};
    }
    const std::string target = exists ? std::filesystem::canonical(path).string() : path;
    const auto create = [&](const std::string& next) {
        return exists ? create_like(next, before)
                      : ::open(next.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    };
    files::replacement file{target, ".next", create};
    if (!file.write(content) || !file.commit()) {
        throw std::system_error{file.failure(), target};
    }
}

} // namespace conclave::configuration
