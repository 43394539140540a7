#include "server/ports/etcd/gzip_reader.hpp"

#include <algorithm>
#include <array>
#include <new>
#include <utility>
#include <zlib.h>

namespace conclave::etcd {

void gzip_reader::deleter::operator()(z_stream_s* which) const {
    inflateEnd(which);
    delete which;
}

gzip_reader::gzip_reader() : native_(new z_stream{}) {
    constexpr int only_gzip = 16;
    if (inflateInit2(native_.get(), MAX_WBITS + only_gzip) != Z_OK) {
        throw std::bad_alloc{};
    }
}

gzip_reader::result gzip_reader::read(bytes_view packed, bytes& out, std::size_t size_max) {
    native_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    native_->avail_in = static_cast<uInt>(packed.size());
    std::array<char, std::size_t{16} << 10U> piece;
    // Output that zlib holds back comes with the next input. The checksum follows all output.
    while (native_->avail_in > 0) {
        if (std::exchange(is_complete_, false)) {
            inflateReset(native_.get()); // gzip allows several members in a row
        }
        const std::size_t room = std::min(piece.size(), size_max + 1 - out.size());
        native_->next_out = reinterpret_cast<Bytef*>(piece.data());
        native_->avail_out = static_cast<uInt>(room);
        const int code = inflate(native_.get(), Z_NO_FLUSH);
        if (code != Z_OK && code != Z_STREAM_END) {
            return result::damaged;
        }
        is_complete_ = code == Z_STREAM_END;
        out.append(piece.data(), room - native_->avail_out);
        if (out.size() > size_max) {
            return result::too_large;
        }
    }
    return result::good;
}

} // namespace conclave::etcd
