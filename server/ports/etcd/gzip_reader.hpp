/// Unpacks a message that its client has compressed with gzip.
#pragma once

#include <conclave/types.hpp>

#include <memory>

struct z_stream_s;

namespace conclave::etcd {

/// Takes the input in pieces of any size. One byte of it yields at most 1,032 bytes.
class gzip_reader {
public:
    enum class result {
        good,
        too_large, ///< final, as the following
        damaged,
    };

    /// About the bytes of memory that zlib takes for one reader.
    static constexpr std::size_t memory_size = std::size_t{40} << 10U;

    gzip_reader();

    /// Appends to `out`, and stops once that has more than `size_max` bytes.
    [[nodiscard]] result read(bytes_view packed, bytes& out, std::size_t size_max);

    /// True if the input may end here: its checksum has arrived.
    [[nodiscard]] bool is_complete() const { return is_complete_; }

private:
    struct deleter {
        void operator()(z_stream_s* which) const;
    };

    std::unique_ptr<z_stream_s, deleter> native_;
    bool is_complete_ = false;
};

} // namespace conclave::etcd
