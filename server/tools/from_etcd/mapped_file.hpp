/// Maps a file into memory for reading.
#pragma once

#include "server/system/sockets/sockets.hpp"

#include <conclave/types.hpp>

#include <filesystem>

namespace conclave::migration {

/// Holds a shared lock on the file. etcd locks its database exclusively, so it neither runs nor
/// starts while this object lives.
class mapped_file {
public:
    /// @throws refusal if the file cannot be read, or is locked
    explicit mapped_file(const std::filesystem::path& path);
    ~mapped_file();
    mapped_file(const mapped_file&) = delete;
    mapped_file& operator=(const mapped_file&) = delete;

    [[nodiscard]] bytes_view content() const { return {static_cast<const char*>(memory_), size_}; }

private:
    fence::descriptor file_;
    void* memory_ = nullptr; ///< null if the file is empty
    std::size_t size_ = 0;
};

/// The first bytes of a regular file, enough to recognize its format. Empty if it cannot be read.
[[nodiscard]] bytes beginning_of(const std::filesystem::path& path);

} // namespace conclave::migration
