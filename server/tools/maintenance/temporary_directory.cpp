#include "server/tools/maintenance/temporary_directory.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace conclave::maintenance {

result<std::filesystem::path, std::string> temporary_directory::parent() {
    std::error_code failed;
    std::filesystem::path found = std::filesystem::temp_directory_path(failed);
    if (failed) {
        return unexpected{fmt::format(
            "cannot use the directory for temporary files: {}. Set TMPDIR to a writable directory",
            failed.message()
        )};
    }
    return found;
}

result<temporary_directory, std::string> temporary_directory::make() {
    const auto parent = temporary_directory::parent();
    if (!parent) {
        return unexpected{parent.error()};
    }
    std::string path = (*parent / "conclave-XXXXXX").string();
    if (::mkdtemp(path.data()) == nullptr) {
        return unexpected{fmt::format(
            "cannot create a temporary directory in {}: {}. Set TMPDIR to a writable directory",
            parent->string(),
            std::strerror(errno)
        )};
    }
    return temporary_directory{path};
}

temporary_directory::~temporary_directory() {
    std::error_code ignored; // it lies where temporary files lie
    if (!path_.empty()) {
        std::filesystem::remove_all(path_, ignored);
    }
}

} // namespace conclave::maintenance
