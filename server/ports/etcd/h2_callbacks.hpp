/// Functions that nghttp2 calls while it reads and writes frames. For the files of `h2_session`
/// only.
#pragma once

#include "server/core/replica/containment.hpp"
#include "server/ports/etcd/h2_session.hpp"

#include <cstddef>
#include <cstdint>
#include <nghttp2/nghttp2.h>

namespace conclave::etcd {

/// Each finds its session and stream and calls one function of the session.
struct h2_session::callbacks {
    /// Shared by all sessions. Any thread.
    [[nodiscard]] static const nghttp2_session_callbacks* table();
    [[nodiscard]] static const nghttp2_option* options();

    /// Calls one of the functions below. No exception may cross the frames of nghttp2, which is
    /// written in C: it becomes the error with which nghttp2 gives up the connection.
    template <auto Callback, class... Arguments>
    static auto contained(Arguments... arguments) -> decltype(Callback(arguments...)) {
        using outcome = decltype(Callback(arguments...));
        outcome returned = 0;
        const bool has_run =
            contain("serving HTTP/2 to an etcd client", [&] { returned = Callback(arguments...); });
        return has_run ? returned : outcome{NGHTTP2_ERR_CALLBACK_FAILURE};
    }

    static int on_begin_headers(nghttp2_session* native, const nghttp2_frame* frame, void* self);
    static int on_header(
        nghttp2_session* native,
        const nghttp2_frame* frame,
        const std::uint8_t* name,
        std::size_t name_size,
        const std::uint8_t* value,
        std::size_t value_size,
        std::uint8_t flags,
        void* self
    );
    static int on_frame(nghttp2_session* native, const nghttp2_frame* frame, void* self);
    static int on_data(
        nghttp2_session* native,
        std::uint8_t flags,
        std::int32_t stream,
        const std::uint8_t* data,
        std::size_t size,
        void* self
    );
    static int
    on_close(nghttp2_session* native, std::int32_t stream, std::uint32_t code, void* self);
    static int on_frame_sent(nghttp2_session* native, const nghttp2_frame* frame, void* self);

    /// Says how much of an answer the next frame takes.
    static ssize_t measure(
        nghttp2_session* native,
        std::int32_t stream,
        std::uint8_t* into,
        std::size_t size_max,
        std::uint32_t* flags,
        nghttp2_data_source* source,
        void* self
    );

    /// Writes that frame: its head, then so much of the answer.
    static int write(
        nghttp2_session* native,
        nghttp2_frame* frame,
        const std::uint8_t* head,
        std::size_t size,
        nghttp2_data_source* source,
        void* self
    );
};

} // namespace conclave::etcd
