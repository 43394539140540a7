#include "common/files/user_file.hpp"

#include "common/files/replacement.hpp"

#include <cerrno>
#include <fcntl.h>
#include <fstream>

namespace conclave::files {

namespace {

std::error_code failure_of(const std::ofstream& file) {
    return file ? std::error_code{} : std::error_code{errno, std::generic_category()};
}

} // namespace

std::error_code
write_user_file(const std::filesystem::path& name, function_ref<bool(std::ostream&)> write) {
    std::error_code missing;
    const std::filesystem::file_status there = std::filesystem::status(name, missing);
    if (exists(there) && !is_regular_file(there)) {
        std::ofstream pipe{name, std::ios::binary};
        if (pipe && write(pipe)) {
            pipe.close();
        }
        return failure_of(pipe);
    }
    const auto create = [](const std::string& path) {
        return ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    };
    replacement next{exists(there) ? canonical(name, missing) : name, ".new", create};
    if (next.failure()) {
        return next.failure();
    }
    std::ofstream file{next.temporary_path(), std::ios::binary};
    const bool is_complete = write(file);
    file.close();
    return is_complete && file && !next.commit() ? next.failure() : failure_of(file);
}

} // namespace conclave::files
