/// A directory that is removed at the end of its scope.
#pragma once

#include <conclave/result.hpp>

#include <filesystem>
#include <string>
#include <utility>

namespace conclave::maintenance {

/// A new directory in TMPDIR, which only its owner can read. The destructor removes it with its
/// content.
class temporary_directory {
public:
    /// The directory for temporary files: TMPDIR, or /tmp.
    /// @return an error message if it does not exist
    [[nodiscard]] static result<std::filesystem::path, std::string> parent();

    /// @return an error message if it cannot be created
    [[nodiscard]] static result<temporary_directory, std::string> make();

    temporary_directory(temporary_directory&& other) noexcept
        : path_(std::exchange(other.path_, {})) {}

    temporary_directory& operator=(temporary_directory&&) = delete;
    ~temporary_directory();

    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

private:
    explicit temporary_directory(std::filesystem::path path) : path_(std::move(path)) {}

    std::filesystem::path path_; ///< empty after a move
};

} // namespace conclave::maintenance
