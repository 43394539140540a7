/// Writes rows into memory of the write buffer.
#pragma once

#include <conclave/checksum.hpp>
#include <conclave/types.hpp>

#include <concepts>
#include <cstring>
#include <type_traits>

namespace conclave::kv {

/// Bytes of the checksum of a row.
inline constexpr std::size_t checksum_size = sizeof(std::uint32_t);

/// Writes what `jute::reader` reads, into memory that has room for it. The caller has computed the
/// size: a row is written once, without a buffer of its own.
class row_writer {
public:
    explicit row_writer(char* to) : begin_(to), next_(to) {}

    template <class... Fields>
    void operator()(const Fields&... values) {
        (write(values), ...);
    }

    /// Appends bytes without their length.
    void append(bytes_view content) {
        if (!content.empty()) {
            std::memcpy(next_, content.data(), content.size());
            next_ += content.size();
        }
    }

    /// Appends the checksum of everything before it.
    void append_checksum() { write(crc32c({begin_, static_cast<std::size_t>(next_ - begin_)})); }

private:
    template <std::integral Integer>
    void write(Integer number) {
        const auto raw = static_cast<std::make_unsigned_t<Integer>>(number);
        for (std::size_t shift = sizeof raw * 8; shift != 0;) {
            shift -= 8;
            *next_++ = static_cast<char>(raw >> shift);
        }
    }

    void write(bytes_view text) {
        write(static_cast<std::int32_t>(text.size()));
        append(text);
    }

    template <class Record>

    requires requires(row_writer& archive, const Record& value) { Record::fields(archive, value); }

    void write(const Record& value) { Record::fields(*this, value); }

    char* begin_;
    char* next_;
};

} // namespace conclave::kv
