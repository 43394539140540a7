#include "server/system/ownership/inherited_owner.hpp"

#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave::ownership {

namespace {

namespace fs = std::filesystem;

constexpr mode_t directory_mode = 0777; // but for the umask, as `create_directories` does

/// The directory in which root creates something. Not opened for other users: what they create is
/// theirs.
///
/// The owner of a directory may replace what is in it at any time. So nothing is looked up by its
/// path twice: the directory stays open, and only what was created through it gets another owner.
class parent_directory {
public:
    explicit parent_directory(const fs::path& child) {
        if (::geteuid() == 0) {
            const fs::path path = child.has_parent_path() ? child.parent_path() : fs::path{"."};
            descriptor_ = ::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
        }
    }

    parent_directory(const parent_directory&) = delete;
    parent_directory& operator=(const parent_directory&) = delete;

    ~parent_directory() {
        if (descriptor_ >= 0) {
            ::close(descriptor_);
        }
    }

    [[nodiscard]] int descriptor() const { return descriptor_; }

    /// Failure leaves the file to root, who can still work with it.
    void give_owner_to(int created) const {
        struct stat own {};

        if (::fstat(descriptor_, &own) == 0 && own.st_uid != 0) {
            static_cast<void>(::fchown(created, own.st_uid, own.st_gid) == 0);
        }
    }

private:
    int descriptor_ = -1;
};

} // namespace

int open_or_create(const std::string& path, int flags, mode_t mode) {
    const fs::path file{path};
    const parent_directory parent{file};
    if (parent.descriptor() >= 0) {
        const int created = ::openat(
            parent.descriptor(), file.filename().c_str(), flags | O_CREAT | O_EXCL | O_CLOEXEC, mode
        );
        if (created >= 0) {
            parent.give_owner_to(created);
        }
        if (created >= 0 || errno != EEXIST) {
            return created;
        }
    }
    return ::open(path.c_str(), flags | O_CREAT | O_CLOEXEC, mode);
}

int make_directory(const std::string& path, mode_t mode) {
    const fs::path directory{path};
    const std::string name = directory.filename().string();
    const parent_directory parent{directory};
    if (parent.descriptor() < 0 || name.empty()) {
        return ::mkdir(path.c_str(), mode);
    }
    if (::mkdirat(parent.descriptor(), name.c_str(), mode) != 0) {
        return -1;
    }
    const int created = ::openat(
        parent.descriptor(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
    );
    if (created >= 0) {
        parent.give_owner_to(created);
        ::close(created);
    }
    return 0;
}

void make_directories(const fs::path& path, std::error_code& failed) {
    failed.clear();
    if (path.empty() || fs::is_directory(path, failed)) {
        return;
    }
    if (!path.has_filename()) { // "a/b/"
        return make_directories(path.parent_path(), failed);
    }
    make_directories(path.parent_path(), failed);
    if (failed || make_directory(path.string(), directory_mode) == 0) {
        return;
    }
    const int problem = errno;
    const bool is_there = problem == EEXIST && fs::is_directory(path, failed); // made by another
    failed = is_there
                 ? std::error_code{}
                 : std::error_code{problem == EEXIST ? ENOTDIR : problem, std::generic_category()};
}

} // namespace conclave::ownership
