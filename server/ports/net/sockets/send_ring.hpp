/// Sends on many sockets with one system call.
#pragma once

#include <conclave/types.hpp>

#include <memory>
#include <span>

struct io_uring;

namespace conclave::net {

/// An io_uring for sends that never wait. It is an optimization only: the caller sends whatever is
/// left in the ordinary way, and learns of full or broken sockets there (decision 13).
///
/// Invariant: between two calls the kernel holds no request, and so no buffer. One thread.
class send_ring {
public:
    struct message {
        int descriptor = -1;
        bytes_view content;
        std::size_t sent_size = 0; ///< set by `send`
    };

    /// It is not available if it is not `wanted`, or if the kernel is too old or forbids io_uring.
    explicit send_ring(bool wanted);

    [[nodiscard]] bool is_available() const { return ring_ != nullptr; }

    /// Sends as much of each message as its socket takes at once. Precondition: no two messages
    /// have the same socket.
    void send(std::span<message> messages);

private:
    struct ring_closer {
        void operator()(io_uring* ring) const;
    };

    void send_part(std::span<message> messages);

    std::unique_ptr<io_uring, ring_closer> ring_;
};

} // namespace conclave::net
