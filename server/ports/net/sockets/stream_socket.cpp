#include "server/ports/net/sockets/stream_socket.hpp"

#include "server/ports/net/sockets/tls_progress.hpp"

#include <boost/asio/post.hpp>

#include <cerrno>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace conclave::net {

namespace {

/// Takes the socket out of Asio's own epoll set, which would wake the thread a second time.
int release_descriptor(tcp_socket& socket) {
    error_code ignored; // a closed socket yields -1, on which every later call fails
    return socket.release(ignored);
}

/// Converts the result of a system call that does not block, and so is never interrupted.
std::size_t size_or_error(ssize_t result, error_code& failed) {
    failed = result < 0 ? error_code{errno, boost::system::system_category()} : error_code{};
    return result < 0 ? 0 : static_cast<std::size_t>(result);
}

} // namespace

stream_socket::stream_socket(
    tcp_socket socket, std::unique_ptr<tls::session> tls, descriptor_budget::lease lease
)
    : poller_(socket_poller::of(socket.get_executor().context()))
    , descriptor_(release_descriptor(socket))
    , tls_(std::move(tls))
    , lease_(std::move(lease)) {}

stream_socket::stream_socket(stream_socket&& other) noexcept
    : poller_(other.poller_)
    , descriptor_(std::exchange(other.descriptor_, -1))
    , slot_(std::exchange(other.slot_, std::nullopt))
    , tls_(std::move(other.tls_))
    , lease_(std::move(other.lease_))
    , read_wait_(other.read_wait_)
    , write_wait_(other.write_wait_)
    , tenant_(other.tenant_)
    , is_urgent_(other.is_urgent_) {}

std::size_t stream_socket::read_some(std::span<char> into, error_code& failed) {
    if (tls_ != nullptr) {
        const tls::transfer read = tls_->read_some(into);
        failed = error_of(read.is);
        read_wait_ = wait_of(read.is);
        return read.size;
    }
    const ssize_t result = ::recv(descriptor_, into.data(), into.size(), MSG_DONTWAIT);
    if (result == 0) {
        failed = asio::error::eof;
        return 0;
    }
    return size_or_error(result, failed);
}

std::size_t stream_socket::write_some(bytes_view from, error_code& failed) {
    if (tls_ != nullptr) {
        const tls::transfer written = tls_->write_some(from);
        failed = error_of(written.is);
        // A writer that pauses of its own accord waits for room, too.
        write_wait_ = failed ? wait_of(written.is) : tcp_socket::wait_write;
        return written.size;
    }
    return size_or_error(
        ::send(descriptor_, from.data(), from.size(), MSG_DONTWAIT | MSG_NOSIGNAL), failed
    );
}

void stream_socket::async_wait_readable(socket_poller::handler done) {
    if (tls_ != nullptr && tls_->holds_input()) {
        return asio::post(get_executor(), [done = std::move(done)] { done({}); });
    }
    async_wait(socket_poller::role::reader, read_wait_, std::move(done));
}

void stream_socket::async_wait_writable(socket_poller::handler done) {
    async_wait(socket_poller::role::writer, write_wait_, std::move(done));
}

void stream_socket::async_wait(
    socket_poller::role as, tcp_socket::wait_type what, socket_poller::handler done
) {
    if (descriptor_ < 0) {
        return asio::post(get_executor(), [done = std::move(done)] {
            done(asio::error::bad_descriptor);
        });
    }
    if (!slot_) {
        slot_ = poller_.add(descriptor_, is_urgent_);
    }
    poller_.async_wait(*slot_, as, what, std::move(done));
}

void stream_socket::end_output(error_code& failed) {
    if (tls_ != nullptr) {
        const tls::progress is = tls_->end_output();
        write_wait_ = wait_of(is);
        if (failed = error_of(is); failed == asio::error::would_block) {
            return;
        }
    }
    size_or_error(::shutdown(descriptor_, SHUT_WR), failed);
}

void stream_socket::close() {
    if (tls_ != nullptr) {
        tls_->release_socket();
    }
    if (slot_) {
        poller_.remove(*std::exchange(slot_, std::nullopt));
    }
    if (descriptor_ >= 0) {
        ::close(std::exchange(descriptor_, -1)); // the descriptor is gone even if this fails
    }
    lease_.release();
}

void stream_socket::abort() {
    // The socket is closed next, whatever it says to this.
    const linger reset{1, 0};
    ::setsockopt(descriptor_, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    close();
}

} // namespace conclave::net
