/// Reads a ZooKeeper file field by field, and computes the checksum of what was read.
#pragma once

#include "server/tools/maintenance/octet_source.hpp"

#include <conclave/jute.hpp>
#include <conclave/types.hpp>

#include <functional>
#include <optional>
#include <string>

namespace conclave::maintenance {

/// The first error is final: later fields read as zero or empty, `ok()` is false, and `problem()`
/// says what is wrong and where. Memory grows with the size of the file, never with a length field
/// in it.
class archive_reader {
public:
    explicit archive_reader(octet_source& from) : from_(from) {}

    template <std::integral Integer>
    [[nodiscard]] Integer number() {
        Integer value{};
        jute::reader in{take(sizeof value)};
        in(value);
        return value;
    }

    /// Nothing for null. Valid until the next call.
    [[nodiscard]] std::optional<bytes_view> buffer();

    /// A buffer that must not be null.
    [[nodiscard]] bytes_view text();

    /// Exactly `size` bytes; none on failure.
    [[nodiscard]] bytes_view take(std::size_t size);

    /// The next `size` bytes without taking them; fewer at the end of the file.
    [[nodiscard]] bytes_view peek(std::size_t size);

    /// True at the end of the file. Reads ahead.
    [[nodiscard]] bool is_at_end();

    /// Passes all bytes that are taken from now on to `sink`; an empty function ends that.
    void copy_to(std::function<void(bytes_view)> sink) { copy_ = std::move(sink); }

    void fail(const std::string& what);

    [[nodiscard]] bool ok() const { return problem_.empty(); }

    /// The file ended within a field.
    [[nodiscard]] bool is_cut_off() const { return is_cut_off_; }

    [[nodiscard]] const std::string& problem() const { return problem_; }

    /// Number of bytes taken so far.
    [[nodiscard]] std::uint64_t offset() const { return offset_; }

    /// Adler-32 of the bytes taken so far.
    [[nodiscard]] std::uint32_t checksum() const { return checksum_; }

private:
    [[nodiscard]] bool fill(std::size_t size);

    octet_source& from_;
    std::function<void(bytes_view)> copy_;
    bytes buffer_;
    std::size_t taken_ = 0;
    std::uint64_t offset_ = 0;
    std::uint32_t checksum_ = 1; // of nothing
    bool is_cut_off_ = false;
    std::string problem_;
};

} // namespace conclave::maintenance
