/// Reads the bytes of a file that may be compressed.
#pragma once

#include <conclave/result.hpp>

#include <cstddef>
#include <memory>
#include <span>
#include <string>

namespace conclave::maintenance {

class octet_source {
public:
    virtual ~octet_source() = default;

    /// Reads up to the size of `into`. @return  the number of bytes, 0 only at the end; an error
    /// message if the file cannot be read or is damaged
    [[nodiscard]] virtual result<std::size_t, std::string> read(std::span<char> into) = 0;
};

using octet_source_pointer = std::unique_ptr<octet_source>;

/// Opens a file, and decompresses it if its name ends with ".gz" or ".snappy".
[[nodiscard]] result<octet_source_pointer, std::string> open_source(const std::string& path);

/// Decodes the framing of snappy-java (`SnappyOutputStream`). Memory: one block, 64 MiB at most.
[[nodiscard]] octet_source_pointer make_snappy_source(octet_source_pointer compressed);

} // namespace conclave::maintenance
