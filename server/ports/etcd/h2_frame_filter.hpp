/// Removes the frames that gRPC clients send although HTTP/2 forbids them.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstddef>
#include <cstdint>

namespace conclave::etcd {

/// nghttp2 ends the whole connection for these frames, and with it the calls in progress. It has no
/// option to ignore them, as etcd does:
///
/// - A GOAWAY. Go's client names a stream of its own in it, instead of one of the server.
/// - A reset or window update of a stream that was never opened. gRPC's C library resets a call
///   that it has numbered and not sent when it gets the server's GOAWAY.
///
/// Malformed frames of these types pass, so that nghttp2 refuses them.
class h2_frame_filter {
public:
    /// Calls `pass` with the parts of `data` that remain. `data` continues the earlier input, which
    /// begins with the client's preface.
    void read(bytes_view data, function_ref<void(bytes_view)> pass);

private:
    static constexpr std::size_t preface_size = 24;

    /// @return the size of the start of `data` that remains, and ends before a head that does not
    [[nodiscard]] std::size_t measure_passing(bytes_view data);
    void begin_frame(bytes_view head);

    bytes head_;                           ///< the start of one that is not complete
    std::size_t rest_size_ = preface_size; ///< of the current frame
    bool is_dropping_ = false;             ///< the current frame
    std::uint32_t last_opened_ = 0;
};

} // namespace conclave::etcd
