/// Reads numbers and messages from etcd's files. Each function throws `damage` if they are not
/// there.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/tools/from_etcd/refusal.hpp"

#include <conclave/types.hpp>

#include <concepts>
#include <cstdint>

namespace conclave::migration {

[[nodiscard]] inline bytes_view slice(bytes_view of, std::uint64_t offset, std::uint64_t size) {
    if (offset > of.size() || size > of.size() - offset) {
        refuse<damage>("a field reaches beyond the end of its page or record");
    }
    return of.substr(offset, size);
}

template <std::unsigned_integral Number>
[[nodiscard]] Number little_endian(bytes_view in, std::uint64_t offset) {
    const bytes_view field = slice(in, offset, sizeof(Number));
    std::uint64_t number = 0;
    for (auto each = field.rbegin(); each != field.rend(); ++each) {
        number = (number << 8U) | static_cast<std::uint8_t>(*each);
    }
    return static_cast<Number>(number);
}

/// Reads the first eight bytes.
[[nodiscard]] inline std::uint64_t big_endian(bytes_view in) {
    std::uint64_t number = 0;
    for (const char each : slice(in, 0, sizeof number)) {
        number = (number << 8U) | static_cast<std::uint8_t>(each);
    }
    return number;
}

/// @param subject  names the message in the error, such as "a lease"
template <class Message>
[[nodiscard]] Message decoded(bytes_view encoded, const char* subject) {
    std::optional<Message> read = kv::decode<Message>(encoded);
    if (!read) {
        refuse<damage>("{} cannot be decoded", subject);
    }
    return *std::move(read);
}

} // namespace conclave::migration
