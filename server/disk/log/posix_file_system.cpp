#include "server/disk/log/posix_file_system.hpp"

#include "server/disk/log/prior_content.hpp"
#include "server/disk/log/segment_format.hpp"
#include "server/disk/pacing/paced_removal.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <memory>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace conclave::txnlog {

namespace {

constexpr mode_t file_mode = 0640;
constexpr mode_t directory_mode = 0750;

std::error_code last_error() {
    return {errno, std::generic_category()};
}

/// Opens again when a signal came first; -1 with errno set on failure.
int open_descriptor(const std::string& path, int flags) {
    for (;;) {
        const int descriptor = (flags & O_CREAT) != 0
                                   ? ownership::open_or_create(path, flags, file_mode)
                                   : ::open(path.c_str(), flags | O_CLOEXEC);
        if (descriptor >= 0 || errno != EINTR) {
            return descriptor;
        }
    }
}

/// btrfs writes every change of a file to new blocks, for which a full disk has no room, unless the
/// file was marked while it was empty. The mark costs the checksums and the compression of btrfs;
/// the log has checksums of its own. Other file systems refuse the mark and do not need it.
void keep_blocks_in_place(int descriptor) {
    int flags = 0;
    if (::ioctl(descriptor, FS_IOC_GETFLAGS, &flags) == 0) {
        flags = (flags | FS_NOCOW_FL) & ~FS_COMPR_FL;
        static_cast<void>(::ioctl(descriptor, FS_IOC_SETFLAGS, &flags));
    }
}

/// A file system that only pretends to write directly reports no alignment, and so does Linux
/// before 6.1.
bool takes_direct_sectors([[maybe_unused]] int descriptor) {
#ifdef STATX_DIOALIGN
    struct ::statx status {};

    return ::statx(descriptor, "", AT_EMPTY_PATH, STATX_DIOALIGN, &status) == 0 &&
           (status.stx_mask & STATX_DIOALIGN) != 0 && status.stx_dio_offset_align != 0 &&
           status.stx_dio_offset_align <= sector_size && status.stx_dio_mem_align <= block_size_max;
#else
    return false;
#endif
}

/// A direct write needs aligned memory.
struct alignas(block_size_max) direct_buffer {
    std::array<char, std::size_t{1} << 20U> content;
};

class posix_file final : public file {
public:
    explicit posix_file(int descriptor) : descriptor_(descriptor) {}

    posix_file(const posix_file&) = delete;
    posix_file& operator=(const posix_file&) = delete;

    /// A failing close loses nothing that was promised: only `sync_data` promises.
    ~posix_file() override { ::close(descriptor_); }

    io_result<bytes_view> read_at(std::uint64_t offset, std::size_t size, bytes& buffer) override {
        if (buffer.size() < size) {
            buffer.resize(size);
        }
        std::size_t done = 0;
        while (done < size) {
            const ssize_t count = ::pread(
                descriptor_, buffer.data() + done, size - done, static_cast<off_t>(offset + done)
            );
            if (count < 0 && errno != EINTR) {
                return unexpected{last_error()};
            }
            if (count == 0) {
                break;
            }
            done += count > 0 ? static_cast<std::size_t>(count) : 0;
        }
        return bytes_view{buffer}.substr(0, done);
    }

    std::error_code write_at(std::uint64_t offset, bytes_view data) override {
        while (!data.empty()) {
            const bytes_view part = direct_ != nullptr ? stage(data) : data;
            const ssize_t count =
                ::pwrite(descriptor_, part.data(), part.size(), static_cast<off_t>(offset));
            if (count < 0 && errno != EINTR) {
                return last_error();
            }
            if (count == 0) {
                return std::make_error_code(std::errc::io_error);
            }
            const auto written = count > 0 ? static_cast<std::size_t>(count) : 0;
            data.remove_prefix(written);
            offset += written;
        }
        return {};
    }

    bool bypass_cache() override {
        if (!takes_direct_sectors(descriptor_) || ::fcntl(descriptor_, F_SETFL, O_DIRECT) != 0) {
            return false;
        }
        // Each direct write would first look for cached pages to drop.
        ::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED);
        direct_ = std::make_unique_for_overwrite<direct_buffer>();
        return true;
    }

    std::error_code reserve(std::uint64_t size) override {
        keep_blocks_in_place(descriptor_);
        while (::fallocate(descriptor_, 0, 0, static_cast<off_t>(size)) != 0) {
            if (errno == EOPNOTSUPP || errno == ENOSYS) {
                return std::make_error_code(std::errc::operation_not_supported);
            }
            if (errno != EINTR) {
                return last_error();
            }
        }
        return {};
    }

    std::error_code sync_data() override {
        return ::fdatasync(descriptor_) == 0 ? std::error_code{} : last_error();
    }

    io_result<std::uint64_t> size() override {
        struct ::stat status {};

        if (::fstat(descriptor_, &status) != 0) {
            return unexpected{last_error()};
        }
        return static_cast<std::uint64_t>(status.st_size);
    }

    bool has_hole_before(std::uint64_t end) override {
        return ::lseek(descriptor_, 0, SEEK_HOLE) < static_cast<off_t>(end);
    }

    bool has_other_names() override {
        struct ::stat status {};

        return ::fstat(descriptor_, &status) != 0 || status.st_nlink != 1;
    }

    void free_gradually(pacing::io_pacer& pacer) override {
        pacing::free_gradually(descriptor_, pacer);
    }

    std::error_code try_lock() override {
        return ::flock(descriptor_, LOCK_EX | LOCK_NB) == 0 ? std::error_code{} : last_error();
    }

private:
    /// Copies as much as fits.
    bytes_view stage(bytes_view data) {
        auto& content = direct_->content;
        return {content.data(), data.copy(content.data(), content.size())};
    }

    int descriptor_;
    std::unique_ptr<direct_buffer> direct_; ///< null while writes go to the page cache
};

/// On a file system without locks the exclusive lock fails as well, so the content stays.
/// @return false if the file is losing its name, or has lost it since it was opened
bool lock_for_reading(int descriptor, const std::string& path) {
    const bool is_taken = ::flock(descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    return !is_taken && (::access(path.c_str(), F_OK) == 0 || errno != ENOENT);
}

int flags_of(open_mode mode) {
    switch (mode) {
    case open_mode::read:
    case open_mode::read_locked:
        return O_RDONLY;
    case open_mode::read_write:
        return O_RDWR;
    case open_mode::create:
        return O_RDWR | O_CREAT;
    }
    return O_RDONLY;
}

} // namespace

io_result<std::unique_ptr<file>> posix_file_system::open(const std::string& path, open_mode mode) {
    const int descriptor = open_descriptor(path, flags_of(mode));
    if (descriptor < 0) {
        return unexpected{last_error()};
    }
    std::unique_ptr<file> opened = std::make_unique<posix_file>(descriptor);
    if (mode == open_mode::read_locked && !lock_for_reading(descriptor, path)) {
        return unexpected{std::make_error_code(std::errc::no_such_file_or_directory)};
    }
    return opened;
}

std::error_code posix_file_system::rename(const std::string& from, const std::string& to) {
    return std::rename(from.c_str(), to.c_str()) == 0 ? std::error_code{} : last_error();
}

std::error_code posix_file_system::remove(const std::string& path) {
    return ::unlink(path.c_str()) == 0 ? std::error_code{} : last_error();
}

io_result<std::vector<std::string>> posix_file_system::list(const std::string& directory) {
    const std::unique_ptr<DIR, int (*)(DIR*)> stream{::opendir(directory.c_str()), ::closedir};
    if (!stream) {
        return unexpected{last_error()};
    }
    std::vector<std::string> names;
    errno = 0;
    while (const dirent* entry = ::readdir(stream.get())) {
        std::string name = entry->d_name;
        if (name != "." && name != "..") {
            names.push_back(std::move(name));
        }
        errno = 0;
    }
    if (errno != 0) {
        return unexpected{last_error()};
    }
    std::sort(names.begin(), names.end());
    return names;
}

std::error_code posix_file_system::make_directory(const std::string& path) {
    if (ownership::make_directory(path, directory_mode) == 0) {
        return {};
    }
    if (errno != EEXIST) {
        return last_error();
    }

    struct ::stat status {};

    if (::stat(path.c_str(), &status) != 0) {
        return last_error();
    }
    return S_ISDIR(status.st_mode) ? std::error_code{}
                                   : std::make_error_code(std::errc::not_a_directory);
}

std::error_code posix_file_system::sync_directory(const std::string& path) {
    const int descriptor = open_descriptor(path, O_RDONLY | O_DIRECTORY);
    if (descriptor < 0) {
        return last_error();
    }
    const std::error_code error = ::fsync(descriptor) == 0 ? std::error_code{} : last_error();
    ::close(descriptor);
    return error;
}

/// After a failure the pages stay until the kernel needs them, which does no harm.
void posix_file_system::release_cache(const std::string& path) {
    if (const int descriptor = open_descriptor(path, O_RDONLY); descriptor >= 0) {
        ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
        ::close(descriptor);
    }
}

std::uint64_t posix_file_system::free_size(const std::string& directory) {
    struct statvfs status {};

    // Some FUSE file systems report no blocks at all.
    const bool is_known = ::statvfs(directory.c_str(), &status) == 0 && status.f_blocks != 0;
    return is_known ? std::uint64_t{status.f_bavail} * status.f_frsize
                    : file_system::free_size(directory);
}

} // namespace conclave::txnlog
