#include "server/etcd_program/directory/private_files.hpp"

#include "common/files/replacement.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <stdexcept>
#include <sys/stat.h>

namespace conclave::as_etcd {

void make_private_directory(const std::filesystem::path& path) {
    if (std::error_code ignored; path.empty() || std::filesystem::is_directory(path, ignored)) {
        return;
    }
    make_private_directory(path.parent_path());
    if (::mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
        throw std::runtime_error{fmt::format(
            "cannot create the directory {}: {}; check --data-dir and --wal-dir",
            path.string(),
            std::strerror(errno)
        )};
    }
}

void write_private_file(const std::filesystem::path& path, std::string_view content) {
    make_private_directory(path.parent_path());
    files::replacement next{
        path, ".new", [](const std::string& temporary) {
            return ::open(
                temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR
            );
        }};
    if (!next.write(content) || !next.commit()) {
        throw std::runtime_error{fmt::format(
            "cannot write {}: {}; check --data-dir", path.string(), next.failure().message()
        )};
    }
}

} // namespace conclave::as_etcd
