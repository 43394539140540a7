/// Appends messages whose size is known only after their content.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <cstring>

namespace conclave::kv {

/// Bytes of the length in front of a message of any size.
inline constexpr std::size_t length_size_max = 5;

/// Appends the tag of a message and leaves room for its length. The caller appends the content,
/// then calls `close_field`.
/// @return  where the content begins
[[nodiscard]] inline std::size_t open_field(bytes& to, std::uint32_t number) {
    constexpr auto type = static_cast<std::uint32_t>(protozero::pbf_wire_type::length_delimited);
    protozero::add_varint_to_buffer(&to, (number << 3U) | type);
    to.append(length_size_max, '\0');
    return to.size();
}

/// Writes the length. A short message moves up to it. A long one stays where it is, after a length
/// that is padded with zeros, which every reader of protobuf accepts.
inline void close_field(bytes& in, std::size_t begin) {
    constexpr std::size_t moved_size_max = std::size_t{64} << 10U;
    const std::size_t size = in.size() - begin;
    char* next = in.data() + begin - length_size_max;
    const std::size_t length_size =
        size > moved_size_max ? length_size_max
                              : static_cast<std::size_t>(protozero::length_of_varint(size));
    for (std::size_t index = 0; index < length_size; ++index) {
        const bool is_last = index + 1 == length_size;
        *next++ = static_cast<char>(((size >> (7 * index)) & 0x7fU) | (is_last ? 0 : 0x80U));
    }
    if (length_size != length_size_max) {
        std::memmove(next, in.data() + begin, size); // NOLINT(bugprone-not-null-*): no C string
        in.resize(in.size() - (length_size_max - length_size));
    }
}

} // namespace conclave::kv
