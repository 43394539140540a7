#include "server/disk/log/segment_files.hpp"

#include "server/disk/log/prior_content.hpp"
#include "server/disk/log/segment_format.hpp"

#include <algorithm>
#include <utility>

namespace conclave::txnlog {

namespace {

/// Linux keeps what was written at once in one piece of its page cache, and counts all of it as
/// written again for every batch in it: with 256 KiB, statistics of the process (write_bytes) show
/// sixty times what the disk sees.
constexpr std::uint64_t cached_write_size = 4096;

/// Zeros are synced in small portions, because the log's own sync waits until the device has
/// written the current one. At 300 MB/s that takes less than a millisecond.
constexpr std::uint64_t sync_size = std::uint64_t{256} << 10;

std::error_code fill_with_zeros(
    file& target, std::uint64_t size, bool is_reserved, function_ref<bool(std::uint64_t)> on_filled
) {
    const bytes zeros(std::min(size, target.bypass_cache() ? sync_size : cached_write_size), '\0');
    std::uint64_t unsynced = 0;
    bool is_awaited = false;
    for (std::uint64_t offset = 0; offset < size && !(is_awaited && is_reserved);) {
        const std::uint64_t part = std::min<std::uint64_t>(zeros.size(), size - offset);
        if (const std::error_code error =
                target.write_at(offset, bytes_view{zeros}.substr(0, part))) {
            return error;
        }
        offset += part;
        unsynced += part;
        if ((unsynced >= sync_size && !is_awaited) || offset == size) {
            if (const std::error_code error = target.sync_data()) {
                return error;
            }
            is_awaited = on_filled(std::exchange(unsynced, 0));
        }
    }
    return {};
}

std::error_code allocate(
    file& target,
    std::uint64_t size,
    function_ref<void()> on_reserved,
    segment_filling filling,
    function_ref<bool(std::uint64_t)> on_filled
) {
    const std::error_code reservation = target.reserve(size);
    if (reservation) {
        const bool is_unsupported = reservation == std::errc::operation_not_supported;
        return is_unsupported ? fill_with_zeros(target, size, false, on_filled) : reservation;
    }
    on_reserved();
    return filling == segment_filling::zeros ? fill_with_zeros(target, size, true, on_filled)
                                             : target.sync_data();
}

} // namespace

std::error_code prepare_segment(
    file_system& files,
    const std::string& directory,
    std::uint64_t size,
    function_ref<void()> on_reserved,
    segment_filling filling,
    function_ref<bool(std::uint64_t)> on_filled
) {
    const std::string path = join_path(directory, std::string{prepared_segment_name});
    // What an earlier attempt left may be half a file, or a whole one whose head was stamped: start
    // from nothing.
    if (const std::error_code removal = remove_prepared_segment(files, directory)) {
        return removal;
    }
    io_result<std::unique_ptr<file>> target = files.open(path, open_mode::create);
    if (!target) {
        return target.error();
    }
    const std::error_code error = allocate(**target, size, on_reserved, filling, on_filled);
    if (error) {
        // The answer is the first error; a file that cannot be removed either is replaced by the
        // next attempt.
        static_cast<void>(files.remove(path));
    }
    return error;
}

std::error_code
prepare_segment(file_system& files, const std::string& directory, std::uint64_t size) {
    return prepare_segment(files, directory, size, [] {});
}

bool recycle_segment(
    file_system& files,
    const std::string& directory,
    const std::string& name,
    std::uint64_t size,
    function_ref<void()> on_reserved,
    function_ref<void(std::uint64_t)> on_read
) {
    const std::string path = join_path(directory, name);
    const io_result<std::unique_ptr<file>> old = files.open(path, open_mode::read_write);
    if (!old || (*old)->has_other_names() || (*old)->try_lock()) {
        return false;
    }
    const std::uint64_t file_size = prior_content::file_size_for(size);
    // A copy of the data directory may have holes, which hold no disk space.
    if (const io_result<std::uint64_t> found = (*old)->size();
        !found || (*found != size && *found != file_size) || (*old)->reserve(file_size)) {
        return false;
    }
    // The old name must be gone for good before the file gets new heads.
    const std::string next = join_path(directory, std::string{prepared_segment_name});
    if (files.rename(path, next) || files.sync_directory(directory)) {
        return false;
    }
    on_reserved();
    if (prior_content::record(**old, size, on_read)) {
        static_cast<void>(files.remove(next)); // otherwise the next preparation replaces it
        return false;
    }
    files.release_cache(next);
    return true;
}

std::error_code write_zeros(file& target, std::uint64_t from, std::uint64_t end) {
    const bytes zeros(static_cast<std::size_t>(std::min(sync_size, end - from)), '\0');
    for (std::uint64_t offset = from; offset < end; offset += zeros.size()) {
        if (const std::error_code error =
                target.write_at(offset, bytes_view{zeros}.substr(0, end - offset))) {
            return error;
        }
    }
    return {};
}

std::error_code remove_prepared_segment(file_system& files, const std::string& directory) {
    const std::error_code error =
        files.remove(join_path(directory, std::string{prepared_segment_name}));
    return error == std::errc::no_such_file_or_directory ? std::error_code{} : error;
}

std::error_code keep_reserve(file_system& files, const std::string& directory, std::uint64_t size) {
    const io_result<std::unique_ptr<file>> target =
        files.open(join_path(directory, std::string{reserve_name}), open_mode::create);
    if (!target) {
        return target.error();
    }
    const std::error_code error = (*target)->reserve(size);
    if (error) {
        release_reserve(files, directory);
    }
    return error;
}

bool release_reserve(file_system& files, const std::string& directory) {
    return !files.remove(join_path(directory, std::string{reserve_name}));
}

std::size_t remove_segments(
    file_system& files,
    const std::string& directory,
    const std::vector<std::string>& names,
    std::error_code& error
) {
    std::size_t count = 0;
    for (const std::string& name : names) {
        error = files.remove(join_path(directory, name));
        if (error == std::errc::no_such_file_or_directory) {
            error.clear();
        }
        if (!error) {
            error = files.sync_directory(directory);
        }
        if (error) {
            break;
        }
        ++count;
    }
    return count;
}

} // namespace conclave::txnlog
