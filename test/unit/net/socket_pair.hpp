/// Two connected sockets for tests that need no listener.
#pragma once

#include <conclave/types.hpp>

#include <array>
#include <cerrno>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace conclave::test {

/// The code under test uses `near`; the test plays the other side. Nothing blocks.
class socket_pair {
public:
    socket_pair() {
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends_.data()) != 0) {
            throw std::system_error{errno, std::generic_category(), "socketpair"};
        }
    }

    ~socket_pair() {
        ::close(near());
        close_far();
    }

    socket_pair(const socket_pair&) = delete;
    socket_pair& operator=(const socket_pair&) = delete;

    [[nodiscard]] int near() const { return ends_[0]; }

    void send_from_far(bytes_view data) const {
        ::send(ends_[1], data.data(), data.size(), MSG_DONTWAIT);
    }

    /// Sends from `near` until its buffer is full.
    void fill_near() const {
        const bytes part(4096, 'x');
        while (::send(near(), part.data(), part.size(), MSG_DONTWAIT) > 0) {
        }
    }

    /// Returns everything that has arrived.
    bytes receive_at_far() const {
        bytes all;
        std::array<char, 4096> part{};
        for (ssize_t size = 0;
             (size = ::recv(ends_[1], part.data(), part.size(), MSG_DONTWAIT)) > 0;) {
            all.append(part.data(), static_cast<std::size_t>(size));
        }
        return all;
    }

    void close_far() {
        if (ends_[1] >= 0) {
            ::close(std::exchange(ends_[1], -1));
        }
    }

private:
    std::array<int, 2> ends_{};
};

} // namespace conclave::test
