#include "server/ports/net/sockets/send_ring.hpp"

#include <conclave/assert.hpp>
#include <conclave/log_line.hpp>

#include <algorithm>
#include <cerrno>
#include <liburing.h>
#include <sys/socket.h>
#include <system_error>

namespace conclave::net {

namespace {

constexpr std::size_t ring_entry_count = 128;

/// Fits the 32 bits that a request has for its size, and exceeds what a socket takes at once.
constexpr std::size_t ring_message_size_max = std::size_t{1} << 30U;

} // namespace

send_ring::send_ring(bool wanted) {
    if (!wanted) {
        return;
    }
    auto made = std::make_unique<io_uring>();
    // With this flag one failed send does not hold back the others. It needs Linux 5.18.
    const int failed = ::io_uring_queue_init(ring_entry_count, made.get(), IORING_SETUP_SUBMIT_ALL);
    if (failed == 0) {
        ring_.reset(made.release());
    }
}

void send_ring::ring_closer::operator()(io_uring* ring) const {
    ::io_uring_queue_exit(ring);
    delete ring;
}

void send_ring::send(std::span<message> messages) {
    while (is_available() && !messages.empty()) {
        const std::size_t count = std::min(messages.size(), ring_entry_count);
        send_part(messages.first(count));
        messages = messages.subspan(count);
    }
}

void send_ring::send_part(std::span<message> messages) {
    for (message& each : messages) {
        io_uring_sqe* const request = ::io_uring_get_sqe(ring_.get());
        const bytes_view content = each.content.substr(0, ring_message_size_max);
        ::io_uring_prep_send(
            request, each.descriptor, content.data(), content.size(), MSG_DONTWAIT | MSG_NOSIGNAL
        );
        ::io_uring_sqe_set_data(request, &each);
    }
    const int submitted = ::io_uring_submit(ring_.get());
    // With MSG_DONTWAIT, each request has completed by now.
    for (int count = 0; count < submitted; ++count) {
        io_uring_cqe* result = nullptr;
        while (const int failed = ::io_uring_wait_cqe(ring_.get(), &result)) {
            CONCLAVE_ASSERT(failed == -EINTR);
        }
        static_cast<message*>(::io_uring_cqe_get_data(result))->sent_size =
            static_cast<std::size_t>(std::max(result->res, 0));
        ::io_uring_cqe_seen(ring_.get(), result);
    }
    if (submitted != static_cast<int>(messages.size())) {
        // The remaining requests point to buffers that are about to change: they must never run.
        ring_.reset();
        log(log_level::warning,
            "io_uring refused requests error=\"{}\": this thread sends without it until the next "
            "start",
            std::generic_category().message(submitted < 0 ? -submitted : EAGAIN));
    }
}

} // namespace conclave::net
