#include "server/disk/store/durable_directory.hpp"

#include "server/system/ownership/inherited_owner.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <unistd.h>

namespace conclave::store {

namespace {

namespace fs = std::filesystem;

constexpr mode_t staging_mode = 0777; // but for the umask

unexpected<store_error> refused(const char* action, const fs::path& path, int reason) {
    const store_errc code =
        reason == ENOSPC || reason == EDQUOT ? store_errc::disk_full : store_errc::io;
    return unexpected{store_error{
        code, fmt::format("cannot {} {}: {}", action, path.string(), std::strerror(reason))}};
}

/// Makes the names in a directory durable: fsync of a file covers its octets, not its name.
result<void, store_error> sync_directory(const fs::path& path) {
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) {
        return refused("open directory", path, errno);
    }
    const int failed = ::fsync(descriptor) == 0 ? 0 : errno;
    ::close(descriptor);
    if (failed != 0) {
        return refused("sync directory", path, failed);
    }
    return {};
}

fs::path parent_of(const fs::path& path) {
    return path.has_parent_path() ? path.parent_path() : fs::path{"."};
}

/// Where what stood in the place of `directory` waits for its successor, on a file system that
/// cannot exchange the two at once.
fs::path replaced_of(const fs::path& directory) {
    fs::path replaced = directory;
    replaced += ".replaced";
    return replaced;
}

/// NFS, FUSE and OpenZFS before 2.2 know no flags of renameat2.
bool is_unknown_flag(int reason) {
    return reason == EINVAL || reason == ENOSYS;
}

/// 0, or an errno: EEXIST if there is something at `to`.
int move_to_free_place(const fs::path& from, const fs::path& to) {
    if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0) {
        return 0;
    }
    if (!is_unknown_flag(errno)) {
        return errno;
    }
    // Nobody makes it between the look and the rename: the caller holds the data directory.
    std::error_code failed;
    if (fs::exists(fs::symlink_status(to, failed))) {
        return EEXIST;
    }
    return std::rename(from.c_str(), to.c_str()) == 0 ? 0 : errno;
}

/// Gives `from` the place of `to`; what was there is removed later. `settle_replacement` ends what
/// a crash between the two steps has left.
result<void, store_error> replace_in_steps(const fs::path& from, const fs::path& to) {
    const fs::path replaced = replaced_of(to);
    std::error_code failed;
    fs::remove_all(replaced, failed);
    if (failed) {
        return refused("remove", replaced, failed.value());
    }
    if (std::rename(to.c_str(), replaced.c_str()) != 0) {
        return refused("move aside", to, errno);
    }
    if (auto synced = sync_directory(parent_of(to)); !synced) {
        return synced;
    }
    if (std::rename(from.c_str(), to.c_str()) != 0) {
        return refused("install", to, errno);
    }
    return {};
}

result<void, store_error> replace(const fs::path& from, const fs::path& to) {
    if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_EXCHANGE) == 0) {
        return {};
    }
    return is_unknown_flag(errno) ? replace_in_steps(from, to) : refused("install", to, errno);
}

} // namespace

fs::path staging_of(const fs::path& directory) {
    fs::path staging = directory;
    staging += ".staging";
    return staging;
}

result<void, store_error> make_staging(const fs::path& directory) {
    const fs::path staging = staging_of(directory);
    std::error_code failed;
    fs::remove_all(staging, failed);
    if (failed) {
        return refused("remove", staging, failed.value());
    }
    if (ownership::make_directory(staging.string(), staging_mode) != 0) {
        return refused("create directory", staging, errno);
    }
    return {};
}

void remove_staging(const fs::path& directory) noexcept {
    std::error_code ignored;
    fs::remove_all(staging_of(directory), ignored);
}

result<void, store_error> install_staging(const fs::path& directory, replacing existing) {
    return install_directory(staging_of(directory), directory, existing);
}

result<void, store_error>
install_directory(const fs::path& from, const fs::path& directory, replacing existing) {
    if (auto synced = sync_directory(from); !synced) {
        return synced;
    }
    const int reason = move_to_free_place(from, directory);
    if (reason == EEXIST && existing == replacing::forbidden) {
        return unexpected{
            store_error{store_errc::exists, fmt::format("{} already exists", directory.string())}};
    }
    if (reason != 0 && reason != EEXIST) {
        return refused("install", directory, reason);
    }
    if (reason == EEXIST) {
        if (auto replaced = replace(from, directory); !replaced) {
            return replaced;
        }
    }
    if (auto synced = sync_directory(parent_of(directory)); !synced) {
        return synced;
    }
    std::error_code ignored; // what is left there is no staging directory of anybody's any more
    fs::remove_all(from, ignored);
    fs::remove_all(replaced_of(directory), ignored);
    return {};
}

result<bool, store_error> install_staged_files(const fs::path& directory) {
    const auto move = [&](const char* name) {
        return std::rename((staging_of(directory) / name).c_str(), (directory / name).c_str()) == 0;
    };
    // After a crash, a file without checksums gets new ones. It must not get those of the other.
    std::error_code ignored; // they may be missing
    fs::remove(directory / "data.sums", ignored);
    if (!sync_directory(directory) || !move("data.mdb")) {
        return false;
    }
    if (auto synced = sync_directory(directory); !synced) {
        return unexpected{synced.error()};
    }
    static_cast<void>(move("data.sums"));
    // The lock file holds nothing that a start after a crash would use.
    if (!move("lock.mdb")) {
        return refused("replace", directory / "lock.mdb", errno);
    }
    if (auto synced = sync_directory(directory); !synced) {
        return unexpected{synced.error()};
    }
    remove_staging(directory);
    return true;
}

result<void, store_error> settle_replacement(const fs::path& directory) {
    const fs::path replaced = replaced_of(directory);
    std::error_code failed;
    if (!fs::exists(replaced, failed)) {
        return {};
    }
    if (fs::exists(directory, failed)) {
        fs::remove_all(replaced, failed);
        return {};
    }
    if (std::rename(replaced.c_str(), directory.c_str()) != 0) {
        return refused("restore", directory, errno);
    }
    return sync_directory(parent_of(directory));
}

bool has_unfinished_import(const std::filesystem::path& folder) {
    std::error_code ignored; // the next step reports a folder that it cannot read
    const auto has = [&](const char* name) {
        return std::filesystem::exists(folder / name, ignored);
    };
    return !has("checkpoint") && (has("checkpoint.building") || has("checkpoint.building.staging"));
}

} // namespace conclave::store
