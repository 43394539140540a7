/// The layout of a file of bbolt, the storage library of etcd (docs/formats/etcd-snapshot.md).
#pragma once

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::archive::bolt {

inline constexpr std::uint32_t magic = 0xed0cdaed;
inline constexpr std::uint32_t version = 2;

// A page begins with its number (8 bytes), its type (2), the number of its elements (2) and the
// number of further pages that it fills (4). The elements follow.
inline constexpr std::uint64_t page_header_size = 16;
inline constexpr std::uint64_t element_size = 16;

enum class page_type : std::uint16_t { branch = 1, leaf = 2, meta = 4, freelist = 16 };

/// The row of a bucket has its root page (8 bytes) and a counter (8).
inline constexpr std::uint64_t bucket_header_size = 16;

/// The checksum of a meta page is FNV-1a.
[[nodiscard]] constexpr std::uint64_t checksum(bytes_view of) {
    std::uint64_t hash = 0xcbf29ce484222325U;
    for (const char each : of) {
        hash = (hash ^ static_cast<std::uint8_t>(each)) * 0x100000001b3U;
    }
    return hash;
}

} // namespace conclave::archive::bolt
