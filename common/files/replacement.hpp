/// Replaces a file atomically and durably.
#pragma once

#include <conclave/function_ref.hpp>

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

namespace conclave::files {

/// The next content of a file, under a temporary name until it is complete. Whenever the power
/// fails, the file has its earlier content or all of the new one.
///
/// After the first failure, all calls do nothing. Without `commit`, the temporary file is removed.
class replacement {
public:
    /// Opens a new file for writing, with O_EXCL. Returns its descriptor, or -1 with errno set.
    using creator = function_ref<int(const std::string& path)>;

    /// The temporary name is `target` + `suffix`. A leftover of that name is removed.
    replacement(std::filesystem::path target, std::string_view suffix, creator create);
    ~replacement();
    replacement(const replacement&) = delete;
    replacement& operator=(const replacement&) = delete;

    /// @return false after a failure
    bool write(std::string_view content);

    /// Syncs the content, renames the file, and syncs its directory. @return false after a failure
    [[nodiscard]] bool commit();

    [[nodiscard]] const std::string& temporary_path() const { return temporary_; }

    /// Bytes that `write` has written.
    [[nodiscard]] std::int64_t size() const { return size_; }

    [[nodiscard]] std::error_code failure() const { return failure_; }

private:
    /// Keeps errno as the failure, unless the call has succeeded.
    bool check(bool succeeded);
    bool sync_directory();

    std::filesystem::path target_;
    std::string temporary_;
    int descriptor_ = -1;
    std::int64_t size_ = 0;
    bool is_renamed_ = false;
    std::error_code failure_;
};

} // namespace conclave::files
