#include "common/files/replacement.hpp"

#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <unistd.h>
#include <utility>

namespace conclave::files {

namespace {

/// Some file systems have no such call, above all for directories.
bool try_sync(int descriptor) {
    return ::fsync(descriptor) == 0 || errno == EINVAL;
}

} // namespace

replacement::replacement(std::filesystem::path target, std::string_view suffix, creator create)
    : target_(std::move(target)), temporary_(target_.string().append(suffix)) {
    if (check(::unlink(temporary_.c_str()) == 0 || errno == ENOENT)) {
        descriptor_ = create(temporary_);
        check(descriptor_ >= 0);
    }
}

replacement::~replacement() {
    if (descriptor_ < 0) {
        return;
    }
    ::close(descriptor_);
    if (!is_renamed_) {
        ::unlink(temporary_.c_str());
    }
}

bool replacement::write(std::string_view content) {
    while (!failure_ && !content.empty()) {
        const ssize_t count = ::write(descriptor_, content.data(), content.size());
        if (check(count >= 0 || errno == EINTR) && count > 0) {
            content.remove_prefix(static_cast<std::size_t>(count));
            size_ += count;
        }
    }
    return !failure_;
}

bool replacement::commit() {
    is_renamed_ = !failure_ && check(try_sync(descriptor_)) &&
                  check(std::rename(temporary_.c_str(), target_.c_str()) == 0);
    return is_renamed_ && sync_directory();
}

bool replacement::check(bool succeeded) {
    if (!succeeded) {
        failure_ = {errno, std::generic_category()};
    }
    return succeeded;
}

bool replacement::sync_directory() {
    const std::filesystem::path parent = target_.has_parent_path() ? target_.parent_path() : ".";
    const int directory = ::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) { // a user may have permission to write a directory, but not to open it
        return check(errno == EACCES && ::syncfs(descriptor_) == 0);
    }
    const bool is_synced = check(try_sync(directory));
    ::close(directory);
    return is_synced;
}

} // namespace conclave::files
